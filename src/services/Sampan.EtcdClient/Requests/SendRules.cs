namespace Sampan.Requests;

/// <summary>Decides whether an HTTP request was sent, for the balancer, the resilience handler and sagas.</summary>
internal static class SendRules
{
    /// <summary>Whether a method only reads, so that a service may receive the request twice.</summary>
    public static bool OnlyReads(HttpMethod method) => method == HttpMethod.Get || method == HttpMethod.Head
        || method == HttpMethod.Options || method == HttpMethod.Trace;

    /// <summary>Judges one send. An error alone proves nothing, because it describes only the last attempt.</summary>
    /// <param name="end">How the send has ended.</param>
    /// <param name="isWritten">Whether any attempt may have written the request to a connection.</param>
    /// <param name="redirection">Where the request was at the end.</param>
    public static SendResult Judge(SendEnd end, bool isWritten, Redirection redirection) => (end, redirection) switch
    {
        (SendEnd.Misdirected, Redirection.None) => SendResult.NotSent,
        (SendEnd.NoConnection, Redirection.None) when !isWritten => SendResult.NotSent,
        (SendEnd.Response or SendEnd.Misdirected, _) => SendResult.Answered,
        (_, Redirection.OtherServer) => SendResult.Answered,
        _ => SendResult.Unknown,
    };
}
