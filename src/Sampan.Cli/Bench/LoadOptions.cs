using System.Globalization;
using System.Net.Security;

namespace Sampan.Cli.Bench;

/// <summary>The options of a load.</summary>
internal sealed record LoadOptions
{
    // A timer cannot wait for 50 days or more.
    private static readonly TimeSpan _durationMax = TimeSpan.FromSeconds(2_592_000);

    /// <summary>The requests that clients send.</summary>
    public required LoadKind Kind { get; init; }

    /// <summary>The endpoints. Clients are distributed over them.</summary>
    public required IReadOnlyList<Uri> Endpoints { get; init; }

    /// <summary>Certificates for endpoints with https. Null: the authorities of the system.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>The number of concurrent clients.</summary>
    public required int Clients { get; init; }

    /// <summary>The maximum number of connections.</summary>
    public required int Connections { get; init; }

    /// <summary>The number of requests after which the load ends; 0 if it ends after <see cref="Duration"/>.</summary>
    public required int Total { get; init; }

    /// <summary>The time after which the load ends.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>The number of different keys.</summary>
    public required int Keys { get; init; }

    /// <summary>The size of a key in bytes.</summary>
    public required int KeyBytes { get; init; }

    /// <summary>The size of a value in bytes.</summary>
    public required int ValueBytes { get; init; }

    /// <summary>Whether gets are serializable: any member may answer them from its own state.</summary>
    public required bool IsSerializable { get; init; }

    /// <summary>Whether the keys exist already, so that they need not be put before gets.</summary>
    public bool IsFilled { get; init; }

    /// <summary>
    /// Throws <see cref="LoadException"/> for a wrong option, with its name, its value and the allowed values.
    /// </summary>
    public void Validate()
    {
        Require(Endpoints.Count > 0, "--endpoints", Endpoints.Count, "at least one");
        Require(Clients is >= 1 and <= 100_000, "--clients", Clients, "from 1 to 100000");
        Require(Connections is >= 1 and <= 1024, "--connections", Connections, "from 1 to 1024");
        Require(Total >= 0, "--total", Total, "0 or more");
        Require(
            Total > 0 || (Duration > TimeSpan.Zero && Duration <= _durationMax),
            "--seconds",
            Duration.TotalSeconds,
            "above 0 and at most 2592000");
        Require(Keys >= 1, "--keys", Keys, "1 or more");
        Require(KeyBytes is >= 8 and <= 1024, "--key-size", KeyBytes, "from 8 to 1024");
        Require(
            KeyBytes > 10 || Keys <= Math.Pow(10, KeyBytes - 1),
            "--key-size",
            KeyBytes,
            $"large enough for {Keys} different keys");
        Require(ValueBytes is >= 0 and <= 1_000_000, "--value-size", ValueBytes, "from 0 to 1000000");
    }

    private static void Require(bool condition, string setting, double value, string allowed)
    {
        if (!condition)
        {
            throw new LoadException(string.Create(
                CultureInfo.InvariantCulture, $"{setting} is {value}; it must be {allowed}."));
        }
    }
}
