using Sampan.MultiRaft.Abstractions;

namespace Sampan.Limits.Counts;

/// <summary>Why an instance cannot use the key-value store.</summary>
/// <param name="Reason">The reason, with the remedy.</param>
/// <param name="IsDenied">Whether its user lacks the permission. Unlike an outage, that does not end by itself.</param>
internal sealed record KeyValuesFailure(string Reason, bool IsDenied)
{
    /// <summary>Describes a failed request.</summary>
    public static KeyValuesFailure Of(RaftException failure) => new(
        $"{PlainText.Line(failure.Message).TrimEnd('.')}. It needs members of Sampan, and with users the permission "
        + "that `sampan grant` gives.",
        failure.Code == RaftErrorCode.AccessDenied);
}
