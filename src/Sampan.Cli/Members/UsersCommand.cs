using System.CommandLine;
using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Protocol.Etcd;
using Sampan.Server.Users;

namespace Sampan.Cli.Members;

/// <summary><c>sampan users</c>: sets up users from files, for installations without a shell or etcdctl.</summary>
internal static class UsersCommand
{
    private const string Root = "root";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForMembers();
        var folder = new Argument<string>("DIR") { Description = "A folder with a password file for each user." };
        var command = new ExplainedCommand(
            "users",
            "Creates users from password files, and enables authentication.",
            """
            Each file is named after its user, as in a mounted Kubernetes secret. The file
            root is required. You can run the command again, with --user: it then adds users
            and changes passwords, but deletes nothing. `sampan grant` gives permissions.
            With the setting users-dir, the members read such a folder themselves.

            Example:
              sampan users /etc/sampan/users
            """)
        {
            folder,
        };
        connection.AddTo(command);
        command.SetAction((parsed, stop) =>
        {
            var (path, console) = (parsed.GetRequiredValue(folder), parsed.InvocationConfiguration);
            try
            {
                var users = UserFiles.ReadPasswords(path);
                return connection.RunAsync(parsed, calls => ApplyAsync(calls, users, console), stop);
            }
            catch (InvalidDataException wrong)
            {
                return Running.FailAsync(console, $"DIR is '{path}': {wrong.Message.TrimEnd('.')}.");
            }
        });
        return command;
    }

    private static async Task<int> ApplyAsync(
        MemberCalls calls, IReadOnlyList<(string Name, string Password)> users, InvocationConfiguration console)
    {
        var status = await calls.CallAsync<AuthStatusRequest, AuthStatusResponse>(new());
        var known = await calls.CallAsync<AuthUserListRequest, AuthUserListResponse>(new());
        foreach (var (name, password) in users)
        {
            var outcome = "is unchanged";
            if (!known.Users.Contains(name))
            {
                outcome = "was added";
                await calls.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(
                    new() { Name = name, Password = password });
            }
            else if (!status.Enabled || !await CanLogInAsync(calls, name, password))
            {
                // Even a change to the same password would end the user's logins.
                outcome = "has a new password";
                await calls.CallAsync<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>(
                    new() { Name = name, Password = password });
            }

            await Running.WriteLineAsync(console.Output, $"{PlainText.Name(name)} {outcome}.");
        }

        if (!status.Enabled)
        {
            await calls.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
                new() { User = Root, Role = Root });
            await calls.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        }

        await Running.WriteLineAsync(console.Output, "Authentication is enabled.");
        return 0;
    }

    private static async Task<bool> CanLogInAsync(MemberCalls calls, string name, string password)
    {
        try
        {
            await calls.CallAsync<AuthenticateRequest, AuthenticateResponse>(
                new() { Name = name, Password = password });
            return true;
        }
        catch (RpcException refusal) when (refusal.StatusCode == StatusCode.InvalidArgument)
        {
            return false;
        }
    }
}
