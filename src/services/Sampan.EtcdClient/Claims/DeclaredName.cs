namespace Sampan.Claims;

/// <summary>
/// A saga, a scheduler or a leader service that a service declares in its code. Its keys do not have the name of the
/// service, so the service claims it at its first start.
/// </summary>
/// <param name="Kind">The option of <c>sampan grant</c> that gives the same permissions, without its hyphens.</param>
/// <param name="Name">The name.</param>
internal sealed record DeclaredName(string Kind, string Name)
{
    /// <summary>The kinds.</summary>
    public const string Saga = "saga", Scheduler = "scheduler", Lock = "lock";

    /// <summary>Permissions name the keys of the key-value store behind this prefix.</summary>
    public const string KeyValues = "/sampan/kv/";

    /// <summary>Returns the beginning of the claims of a service, or of <see cref="ClaimantOf"/>.</summary>
    public static string ClaimsOf(string root, string claimant) => $"{root}/claims/{claimant}/";

    /// <summary>Returns under which name an application claims that has a user, but is no service.</summary>
    public static string ClaimantOf(string user) => $"@{Escape(user)}";

    /// <summary>Reads what follows <see cref="ClaimsOf"/> in a key; null if it is no claim.</summary>
    public static DeclaredName? Parse(string claim) =>
        claim.Split('/', 2) is [(Saga or Scheduler or Lock) and var kind, { Length: > 0 } name]
            ? new DeclaredName(kind, name)
            : null;

    /// <summary>Returns a name as it appears in the keys of schedulers and locks.</summary>
    public static string Escape(string name) =>
        name.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F", StringComparison.Ordinal);

    /// <summary>Returns the key with which a service claims this name.</summary>
    public string ClaimOf(string root, string claimant) => $"{ClaimsOf(root, claimant)}{Kind}/{Name}";

    /// <summary>Returns the beginning of the keys of all names of this kind.</summary>
    public string FolderIn(string root) => Kind switch
    {
        Saga => $"{root}/sagas/",
        Scheduler => $"{root}/jobs/",
        _ => $"{root}/locks/",
    };

    /// <summary>
    /// Returns the beginnings of the keys of alarms that the owner of this name must read. A scheduler limits the
    /// number of its items. The other kinds only write theirs, which every service may do.
    /// </summary>
    public string[] AlarmsIn(string root) =>
        Kind is Scheduler ? [new AlarmKeys(root).ItemsOf(AlarmKeys.NameOf($"jobs.{Name}"))] : [];

    /// <summary>Returns the beginnings of the keys of this name.</summary>
    public string[] PrefixesIn(string root)
    {
        var start = FolderIn(root) + Escape(Name);
        return Kind switch
        {
            Saga => [$"{start}/", $"{KeyValues}{start}/"],
            Scheduler => [$"{start}/", $"{start}%history/"],
            _ => [$"{start}/", $"{start}:"],
        };
    }
}
