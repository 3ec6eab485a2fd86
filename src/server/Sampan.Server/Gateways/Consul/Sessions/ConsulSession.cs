using System.Text.Json.Serialization;

namespace Sampan.Server.Gateways.Consul.Sessions;

/// <summary>A session, which can hold keys as locks. It ends with the lease of its key.</summary>
internal sealed record ConsulSession
{
    /// <summary>The keys stay when the session ends.</summary>
    public const string Release = "release";

    /// <summary>The keys are deleted when the session ends.</summary>
    public const string Delete = "delete";

    /// <summary>A text for people.</summary>
    public string Name { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>The computer of the client, as it says.</summary>
    public required string Node { get; init; }

    /// <summary>What happens with the keys when the session ends.</summary>
    public required string Behavior { get; init; }

    /// <summary>How long the session lasts without a renewal; null: until a client ends it.</summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>How long after the end of the TTL no other session may hold the keys.</summary>
    public TimeSpan LockDelay { get; init; }

    /// <summary>Whether the keys are deleted with the session.</summary>
    [JsonIgnore]
    public bool IsDeleting => Behavior is Delete;
}
