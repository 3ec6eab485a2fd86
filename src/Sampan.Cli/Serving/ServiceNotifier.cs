using System.Net.Sockets;
using System.Text;

namespace Sampan.Cli.Serving;

/// <summary>
/// Notifies the service manager that started this process, as <c>sd_notify</c> does. systemd waits for it where a unit
/// has <c>Type=notify</c>, as etcd's own unit file does, and kills a service that does not report in time.
/// </summary>
internal sealed class ServiceNotifier
{
    /// <summary>The variable that names the socket of the service manager.</summary>
    public const string Variable = "NOTIFY_SOCKET";

    /// <summary>The service has started.</summary>
    public const string Ready = "READY=1";

    /// <summary>The service stops.</summary>
    public const string Stopping = "STOPPING=1";

    // A service manager that is busy may not have read earlier messages yet.
    private const int SendMilliseconds = 1000;

    private readonly string _address;
    private readonly TextWriter _errors;

    /// <summary>
    /// Creates a notifier for a socket: a path, or <c>@</c> and an abstract name; empty: there is no service manager.
    /// </summary>
    public ServiceNotifier(string? address, TextWriter errors)
    {
        _address = address ?? string.Empty;
        _errors = errors;
    }

    /// <summary>
    /// Sends a state. A failure is reported on standard error and has no other effect: the store must run without a
    /// service manager too.
    /// </summary>
    public async Task SendAsync(string state)
    {
        if (_address.Length > 0 && TrySend(state) is { } reason)
        {
            await Running.WriteLineAsync(
                _errors,
                $"{Running.Prefix}Cannot notify the service manager ({state}): {Variable} is '{_address}': {reason}.");
        }
    }

    // Returns why it failed.
    private string? TrySend(string state)
    {
        if (_address[0] is not ('/' or '@'))
        {
            return "it must be an absolute path, or '@' and the name of an abstract socket";
        }

        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTimeout = SendMilliseconds;
            socket.SendTo(
                Encoding.UTF8.GetBytes(state),
                new UnixDomainSocketEndPoint(_address[0] == '@' ? $"\0{_address[1..]}" : _address));
            return null;
        }
        catch (SocketException exception)
        {
            return exception.Message.TrimEnd('.');
        }
        catch (ArgumentException)
        {
            return "it is too long for a socket address";
        }
    }
}
