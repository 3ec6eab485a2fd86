using Sampan.Base;
using Sampan.Etcd.Machine.Users;
using Sampan.Io;
using Sampan.Server.Discovery;

namespace Sampan.Server.Users;

/// <summary>
/// Reads a folder of users, such as a mounted Kubernetes secret. The file <c>NAME</c> has the password of a user, and
/// <c>NAME.grant</c> has its options for <c>sampan grant</c>. If the file <c>.users</c> exists, it names the
/// users, and other files are ignored. No error quotes the content of a password file.
/// </summary>
internal static class UserFiles
{
    private const string GrantSuffix = ".grant", ListName = ".users";
    private const int PasswordBytesMax = 4096, GrantBytesMax = 1024 * 1024;

    private static readonly string[] _options =
    [
        "--send", "--handle", "--keys", "--tenants", "--config", "--saga", "--scheduler", "--lock", "--topic-prefix",
        "--root", "--to", "--service",
    ];

    /// <summary>Returns the users. The user root is last, because its new password ends a login as root.</summary>
    /// <exception cref="InvalidDataException">A file is wrong or cannot be read.</exception>
    public static IReadOnlyList<(string Name, string Password)> ReadPasswords(string folder)
    {
        List<(string Name, string Password)> users =
        [
            .. List(folder).Where(name => !IsGrant(name)).OrderBy(name => name is AuthState.Root)
                .Select(name => (name, ReadPassword(folder, name))),
        ];
        return users is [.., (AuthState.Root, _)]
            ? users
            : throw new InvalidDataException("it must have a file named root");
    }

    /// <summary>Returns the password of a user.</summary>
    /// <exception cref="InvalidDataException">The file is wrong or cannot be read.</exception>
    public static string ReadPassword(string folder, string name)
    {
        var password = Access(() => TextFile.Read(Path.Join(folder, name), PasswordBytesMax)).TrimEnd('\r', '\n');
        return password is "" || password.Any(char.IsControl)
            ? throw new InvalidDataException($"the file {PlainText.Name(name)} must have one line with a password")
            : password;
    }

    /// <summary>Returns the rights of services, each for one of these users.</summary>
    /// <exception cref="InvalidDataException">A file is wrong or cannot be read.</exception>
    internal static IReadOnlyList<ServiceRights> ReadGrants(string folder, IEnumerable<string> users) =>
    [
        .. List(folder).Where(IsGrant).Select(
            name => ParseGrant(name, Access(() => TextFile.Read(Path.Join(folder, name), GrantBytesMax)), users)),
    ];

    private static ServiceRights ParseGrant(string file, string text, IEnumerable<string> users)
    {
        var given = new List<(string Option, string Value)>();
        var words = new Queue<string>(text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        while (words.TryDequeue(out var word))
        {
            var parts = word.Split('=', 2);
            var value = parts is [_, var joined] ? joined
                : words.TryPeek(out var next) && !next.StartsWith("--", StringComparison.Ordinal) ? words.Dequeue()
                : null;
            given.Add(_options.Contains(parts[0], StringComparer.Ordinal) && value is not null
                ? (parts[0], value.Trim('"', '\''))
                : throw Wrong(
                    $"option {given.Count + 1} is '{(word.StartsWith('-') ? PlainText.Name(parts[0]) : "...")}'; "
                    + $"it must be one of {string.Join(", ", _options)}, with a value"));
        }

        var name = file[..^GrantSuffix.Length];
        var values = given.ToLookup(one => one.Option, one => one.Value, StringComparer.Ordinal);
        var service = values["--service"].LastOrDefault(name);
        var rights = new ServiceRights(service, values["--root"].LastOrDefault(StoreRegistry.Root).TrimEnd('/'))
        {
            User = values["--to"].LastOrDefault(name),
            Sent = [.. values["--send"]],
            Handled = [.. values["--handle"]],
            Keys = [.. values["--keys"]],
            Maps = [.. values["--tenants"]],
            Documents = [.. values["--config"]],
            Sagas = [.. values["--saga"]],
            Schedulers = [.. values["--scheduler"]],
            Locks = [.. values["--lock"]],
            TopicPrefix = values["--topic-prefix"].LastOrDefault(string.Empty),
        };
        if (rights.FindMistake() is { } mistake)
        {
            throw Wrong(mistake);
        }

        if (!users.Contains(rights.User, StringComparer.Ordinal))
        {
            throw Wrong($"there is no password file {PlainText.Name(rights.User)}");
        }

        return rights;

        InvalidDataException Wrong(string reason) => new($"{PlainText.Name(file)}: {reason.TrimEnd('.')}");
    }

    // Kubernetes keeps its own data in entries whose names begin with a dot. Editors leave copies with old passwords.
    private static bool IsLeftOver(string name) => name is ['.' or '#', ..] or [.., '~']
        || Path.GetExtension(name) is ".bak" or ".old" or ".orig" or ".save" or ".tmp";

    private static bool IsGrant(string name) => name.EndsWith(GrantSuffix, StringComparison.Ordinal);

    private static IEnumerable<string> List(string folder)
    {
        var names = Access(() => new DirectoryInfo(folder).GetFiles()).Select(file => file.Name)
            .Order(StringComparer.Ordinal).ToList();
        if (!names.Contains(ListName))
        {
            return names.Where(name => !IsLeftOver(name));
        }

        var users = Access(() => TextFile.Read(Path.Join(folder, ListName), GrantBytesMax))
            .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).ToHashSet(StringComparer.Ordinal);
        return names.Where(name => users.Contains(IsGrant(name) ? name[..^GrantSuffix.Length] : name));
    }

    private static T Access<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException(wrong.Message, wrong);
        }
    }
}
