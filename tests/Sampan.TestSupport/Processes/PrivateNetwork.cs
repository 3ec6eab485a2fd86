using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Sampan.TestSupport.Processes;

/// <summary>
/// Runs programs that listen on fixed ports. On Linux, each gets a network namespace of its own, so that parallel runs
/// do not conflict. Where the system does not allow that, the program uses the ports of the machine.
/// </summary>
public static class PrivateNetwork
{
    /// <summary>The argument with which this program only calls <see cref="EnableLoopback"/>.</summary>
    public const string LoopbackOption = "--enable-loopback";

    // The ports of stored clusters are below this range. Otherwise an outgoing connection could take one of them.
    private const string LocalPorts = "(echo 50000 60999 > /proc/sys/net/ipv4/ip_local_port_range) 2> /dev/null";

    // The limit only ends a program that hangs.
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(10);

    private static readonly string _self = Path.Combine(AppContext.BaseDirectory, "Sampan.Compatibility.Tests");

    /// <summary>Does what <c>ip link set lo up</c> does, because a minimal system lacks that command.</summary>
    public static bool EnableLoopback()
    {
        const nuint SetInterfaceFlags = 0x8914;
        const byte IsUp = 1;
        var request = new byte[40]; // struct ifreq has 16 bytes for the name, and then the flags.
        "lo"u8.CopyTo(request);
        request[16] = IsUp;
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        return Ioctl(socket.SafeHandle, SetInterfaceFlags, request) == 0;
    }

    /// <summary>Runs a program beside this assembly; returns its exit code and all its output.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(string program, params string[] arguments)
    {
        string[] command = [Path.Combine(AppContext.BaseDirectory, program), .. arguments];
        string[][] namespaces = [["unshare", "--net"], ["unshare", "--map-root-user", "--net"]];
        foreach (var prefix in namespaces)
        {
            var script = $"{LocalPorts}; \"$0\" {LoopbackOption} && exec \"$@\"";
            string[] inNamespace = [.. prefix, "sh", "-c", script, _self];
            if (await CanRunAsync([.. inNamespace, "true"]))
            {
                return await StartAsync([.. inNamespace, .. command]);
            }
        }

        return await StartAsync(command);
    }

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Ioctl(SafeHandle descriptor, nuint command, byte[] request);

    private static async Task<bool> CanRunAsync(string[] command)
    {
        try
        {
            return (await StartAsync(command)).ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false; // There is no such program.
        }
    }

    private static async Task<(int ExitCode, string Output)> StartAsync(string[] command)
    {
        using var limit = new CancellationTokenSource(_limit, TimeProvider.System);
        var (code, output, errors) = await ChildProcess.RunAsync(
            new ProcessStartInfo(command[0], command[1..]), cancellation: limit.Token);
        return (code, output + errors);
    }
}
