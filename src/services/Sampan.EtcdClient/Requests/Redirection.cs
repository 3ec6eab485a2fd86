namespace Sampan.Requests;

/// <summary>Where the handler of the connection has taken a request.</summary>
internal enum Redirection
{
    /// <summary>The request still has its address.</summary>
    None,

    /// <summary>It has a new address on the same server.</summary>
    SameServer,

    /// <summary>It has the address of another server.</summary>
    OtherServer,
}
