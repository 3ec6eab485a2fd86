namespace Sampan.Server.Gateways.Dns;

/// <summary>The outcomes of a query, with their numbers in messages.</summary>
internal enum DnsCode
{
    /// <summary>The name exists, perhaps without records of the requested type.</summary>
    NoError = 0,

    /// <summary>The query is malformed.</summary>
    FormatError = 1,

    /// <summary>The server cannot answer now.</summary>
    ServerFailure = 2,

    /// <summary>The name does not exist.</summary>
    NameError = 3,

    /// <summary>The message is not a query.</summary>
    NotImplemented = 4,

    /// <summary>The name does not belong to the server's zone.</summary>
    Refused = 5,

    /// <summary>The version of EDNS is unknown. The upper eight bits are in the OPT record.</summary>
    BadVersion = 16,
}
