namespace Sampan.Requests;

/// <summary>How the handler of the connection has ended one send.</summary>
internal enum SendEnd
{
    /// <summary>It has returned a response.</summary>
    Response,

    /// <summary>Another service has the address, and has refused the request without processing it.</summary>
    Misdirected,

    /// <summary>Its last attempt got no connection. The handler can have made other attempts before.</summary>
    NoConnection,

    /// <summary>It has failed in another way, or was canceled.</summary>
    Failure,
}
