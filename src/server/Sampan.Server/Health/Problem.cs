namespace Sampan.Server.Health;

/// <summary>
/// Something that an administrator must know. Clients read problems without a login, so they contain no keys or values.
/// With users, such clients get a text only if <see cref="Endpoints.HiddenNames"/> knows that its code has no names.
/// </summary>
/// <param name="Code">The kind of the problem. Scripts and alert rules rely on it.</param>
/// <param name="Severity">How urgent it is.</param>
/// <param name="Subject">The name of a member, a part or a limit. With the code, it identifies the problem.</param>
/// <param name="Text">What is wrong, as a sentence.</param>
/// <param name="Advice">What helps, usually with a command.</param>
internal sealed record Problem(string Code, Severity Severity, string Subject, string Text, string Advice)
{
    /// <summary>When this member first found the problem.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Whether it also occurs briefly in a healthy cluster, so that it is listed only if it lasts.</summary>
    public bool MayPass { get; init; }

    /// <summary>The severity, as JSON and metrics show it.</summary>
    public string SeverityName => Severity switch
    {
        Severity.Note => "note",
        Severity.Warning => "warning",
        _ => "critical",
    };

    /// <summary>Whether another problem of the list always causes this one.</summary>
    public bool FollowsFrom(IEnumerable<Problem> all) => Severity != Severity.Critical && Code switch
    {
        "placement" or "requests_fail" or "job_failing" or "elections" =>
            all.Any(other => other.Code is "unavailable" or "no_majority"),
        "member_behind" => all.Any(other => other.Code is "member_failed" or "disk_stalled" or "disk_full"
            && string.Equals(other.Subject, Subject, StringComparison.Ordinal)),
        _ => false,
    };
}
