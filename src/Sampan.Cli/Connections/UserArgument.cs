using System.CommandLine;
using System.CommandLine.Parsing;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Protocol.Etcd;
using Sampan.Server.Users;

namespace Sampan.Cli.Connections;

/// <summary>The option <c>--user</c> of commands that connect to servers, as in etcdctl.</summary>
internal sealed class UserArgument
{
    /// <summary>How to give a user, for error messages.</summary>
    public const string HowToGive = $"give --user name:password, or set {Variable}";

    private const string Variable = "ETCDCTL_USER", FolderVariable = "SAMPAN_USERS_DIR";

    private readonly Option<string?> _user = new("--user")
    {
        Description = $"The user and password, if the cluster requires them. Can also be set with {Variable}. "
            + $"With {FolderVariable}, the name is enough.",
        HelpName = "name:password",
        Recursive = true,
    };

    /// <summary>Adds the option to a command and its subcommands, and checks it before the command runs.</summary>
    public void AddTo(Command command)
    {
        command.Add(_user);
        command.Validators.Add(Check);
        foreach (var one in command.Subcommands.SelectMany(child => child.Subcommands.Prepend(child)))
        {
            one.Validators.Add(Check);
        }
    }

    /// <summary>Returns the given user, or null.</summary>
    public (string Name, string Password)? Find(ParseResult parsed, bool usesVariable = true)
    {
        var given = parsed.GetValue(_user)
            ?? (usesVariable ? Environment.GetEnvironmentVariable(Variable) : null) ?? string.Empty;
        return Read(given);
    }

    /// <summary>Logs in, if a user is given. Returns the metadata for further calls.</summary>
    public async Task<Metadata> LogInAsync(GrpcChannel channel, ParseResult parsed, CallOptions options)
    {
        var headers = new Metadata();
        if (Find(parsed) is { } user)
        {
            try
            {
                var answer = await channel.CallAsync<AuthenticateRequest, AuthenticateResponse>(
                    new AuthenticateRequest { Name = user.Name, Password = user.Password }, options);
                headers.Add("token", answer.Token);
            }
            catch (RpcException exception) when (exception.StatusCode == StatusCode.FailedPrecondition)
            {
                // The cluster has no users. etcdctl also continues without a token.
            }
        }

        return headers;
    }

    private static (string Name, string Password)? Read(string given) => given.Split(':', 2) switch
    {
        [not "" and var name, var password] => (name, password),
        [not "" and var name] when Environment.GetEnvironmentVariable(FolderVariable) is [_, ..] folder =>
            (name, UserFiles.ReadPassword(folder, name)),
        _ => null,
    };

    private void Check(CommandResult parsed)
    {
        var option = parsed.GetValue(_user);
        try
        {
            if (Read(option ?? Environment.GetEnvironmentVariable(Variable) ?? string.Empty) is null
                && option is not null)
            {
                parsed.AddError("--user must be a name, a colon and a password.");
            }
        }
        catch (InvalidDataException)
        {
            // The reason would quote the name, which can be a mistyped password.
            parsed.AddError($"The user has no password, and {FolderVariable} has no readable file with one.");
        }
    }
}
