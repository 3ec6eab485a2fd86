using System.CommandLine;
using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Protocol.Etcd;
using Sampan.Server;

namespace Sampan.Cli.Members;

/// <summary><c>sampan users</c>: sets up users from files, for installations without a shell or etcdctl.</summary>
internal static class UsersCommand
{
    private const string Root = "root";
    private const int FileBytesMax = 4096;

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
                var users = Read(path);
                return connection.RunAsync(parsed, calls => ApplyAsync(calls, users, console), stop);
            }
            catch (Exception wrong) when (wrong is InvalidDataException or IOException or UnauthorizedAccessException)
            {
                return Running.FailAsync(console, $"DIR is '{path}': {wrong.Message.TrimEnd('.')}.");
            }
        });
        return command;
    }

    // The user root is last, because a new password ends the command's own login.
    private static List<(string Name, string Password)> Read(string folder)
    {
        var users = new DirectoryInfo(folder).GetFiles().Where(file => !file.Name.StartsWith('.'))
            .OrderBy(file => file.Name is Root).ThenBy(file => file.Name, StringComparer.Ordinal)
            .Select(file => (file.Name, Password: TextFile.Read(file.FullName, FileBytesMax).TrimEnd('\r', '\n')))
            .ToList();
        return users is not [.., (Root, _)] ? throw new InvalidDataException("it must have a file named root")
            : users.Find(user => user.Password is "" || user.Password.Any(char.IsControl)).Name is { } name
                ? throw new InvalidDataException($"the file {PlainText.Name(name)} must have one line with a password")
            : users;
    }

    private static async Task<int> ApplyAsync(
        MemberCalls calls, List<(string Name, string Password)> users, InvocationConfiguration console)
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
