using System.Net;
using System.Net.Sockets;
using Sampan.Transport;

namespace Sampan.Server.Endpoints;

/// <summary>Explains in one sentence, which names the setting, why the server cannot listen at a port.</summary>
internal static class ListenFailures
{
    // Lower ports need more rights on Linux.
    private const int FirstFreePort = 1024;

    /// <summary>Returns the sentence.</summary>
    /// <param name="exception">The error of the operating system.</param>
    /// <param name="whose">Who connects to the port: client or peer.</param>
    /// <param name="endpoint">The address and port, unless the exception names another of several.</param>
    /// <param name="setting">The setting that contains the address.</param>
    public static string Explain(SocketException exception, string whose, IPEndPoint endpoint, string setting)
    {
        var failed = (exception as ListenException)?.Endpoint ?? endpoint;
        var reserved = exception.SocketErrorCode == SocketError.AccessDenied && failed.Port >= FirstFreePort
            ? " On Windows, Hyper-V and WSL reserve ports: netsh interface ipv4 show excludedportrange protocol=tcp"
            : string.Empty;
        return exception.SocketErrorCode == SocketError.AddressAlreadyInUse
            ? $"The {whose} port {failed} is in use; stop what listens there, or choose another by --{setting} "
                + (setting is "listen-kafka-address" ? "(dev: --kafka-port)." : "(dev: --port).")
            : $"Cannot listen for {whose}s at {failed} (--{setting}): {exception.Message.TrimEnd('.')}.{reserved}";
    }
}
