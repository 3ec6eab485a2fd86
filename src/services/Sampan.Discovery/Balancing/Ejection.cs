namespace Sampan.Balancing;

/// <summary>Why this application avoids an instance.</summary>
internal enum Ejection
{
    /// <summary>It is not avoided.</summary>
    None,

    /// <summary>A request could not be sent to it.</summary>
    Unreachable,

    /// <summary>It has answered nothing for much longer than its peers need.</summary>
    Silent,

    /// <summary>Its calls fail much more often than those of its peers.</summary>
    Failing,
}
