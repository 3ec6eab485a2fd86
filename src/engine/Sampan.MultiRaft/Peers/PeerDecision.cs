namespace Sampan.MultiRaft.Peers;

/// <summary>Decision about a store that connects or is connected.</summary>
internal enum PeerDecision
{
    /// <summary>It is accepted.</summary>
    Accept = 0,

    /// <summary>It is accepted when its incarnation is durably recorded.</summary>
    Record = 1,

    /// <summary>It is refused: it lost its data directory and must not be taken for its former self.</summary>
    Lost = 2,

    /// <summary>It is refused, and nothing about it is written.</summary>
    Unknown = 3,

    /// <summary>This combination cannot occur.</summary>
    Impossible = 4,

    /// <summary>This store stops serving: it has lost its data directory, and has begun a second history.</summary>
    GiveUp = 5,
}
