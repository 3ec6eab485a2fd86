using System.CommandLine;
using System.Net;
using Sampan.Server.Gateways;

namespace Sampan.Cli.Services;

/// <summary>An option that names an address on which a command listens.</summary>
internal static class ListenOption
{
    /// <summary>Creates the option. Its default is a port of the loopback address, or no address.</summary>
    public static Option<IPEndPoint> Create(string name, string text, int? port)
    {
        var flag = new Option<IPEndPoint>(name)
        {
            Description = text,
            HelpName = "address:port",
            CustomParser = parsed =>
            {
                var value = parsed.Tokens[^1].Value;
                if (!ListenAddress.TryParse(value, out var endpoint))
                {
                    parsed.AddError($"{name} is '{value}'; it must be {ListenAddress.Rule}.");
                }

                return endpoint;
            },
        };
        if (port is { } number)
        {
            flag.DefaultValueFactory = _ => new IPEndPoint(IPAddress.Loopback, number);
        }

        return flag;
    }

    /// <summary>Reports that the address cannot be used. Returns the exit code.</summary>
    public static Task<int> FailAsync(
        InvocationConfiguration console, IPEndPoint endpoint, string flag, Exception exception) =>
        Running.FailAsync(
            console, $"Cannot listen at {endpoint} ({flag}): {exception.GetBaseException().Message.TrimEnd('.')}.");
}
