namespace Sampan.Sharding.Administration;

/// <summary>What a <see cref="MapNote"/> says about a tenant or a server. The names are stored.</summary>
internal enum NoteState
{
    /// <summary>The tenant gets requests, or the server gets new shards.</summary>
    Active,

    /// <summary>The tenant is suspended.</summary>
    Suspended,

    /// <summary>The server gets no new shards.</summary>
    Drained,

    /// <summary>The server has left the map.</summary>
    Retired,
}
