using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Confluent.Kafka;
using Sampan.Tenants;

namespace Sampan.Messaging;

/// <summary>A message that is ready to be sent. The outbox stores it as JSON, so the names never change.</summary>
internal sealed class OutgoingMessage
{
    /// <summary>The format of the JSON.</summary>
    public int Format { get; init; } = 1;

    public required string Topic { get; init; }

    public required string Id { get; set; }

    /// <summary>The ID that the application has chosen, which belongs to a tenant; null for a generated one.</summary>
    [JsonIgnore]
    public string? OwnId { get; init; }

    /// <summary>The ID that was derived from the call of an inbox and the content; otherwise null.</summary>
    [JsonIgnore]
    public string? DerivedId { get; init; }

    public string? Key { get; init; }

    public byte[]? Value { get; init; }

    public required Dictionary<string, string> Headers { get; init; }

    public TimeSpan? Delay { get; init; }

    /// <summary>Sets the tenant. Two tenants can choose the same ID, so the stored one begins with the name.</summary>
    public void SetTenant(Tenant tenant)
    {
        Headers[SagaCall.TenantHeaderName] = tenant.ToString();
        var id = OwnId is null ? Id : tenant.IsUser ? OwnId : $"{Uri.EscapeDataString(tenant.Name)}/{OwnId}";
        Id = MessageHeaders.IsId(id) ? id : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));
    }

    /// <summary>Adds the tenant and the shard to a derived ID, because one call can work for several.</summary>
    public void SetShard(string? shard)
    {
        var tenant = Tenant.Parse(Headers.GetValueOrDefault(SagaCall.TenantHeaderName))?.Name;
        if (DerivedId is not null && (tenant ?? shard) is not null)
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{DerivedId}\n{shard}\n{tenant}"));
            Id = Convert.ToHexStringLower(hash.AsSpan(0, 16));
        }
    }

    /// <summary>Returns it for the Kafka client.</summary>
    public Message<byte[]?, byte[]?> ToKafka()
    {
        Headers headers = [];
        MessageHeaders.Add(headers, MessageHeaders.Id, Id);
        foreach (var (name, value) in Headers)
        {
            MessageHeaders.Add(headers, name, value);
        }

        return new() { Key = Key is null ? null : Encoding.UTF8.GetBytes(Key), Value = Value, Headers = headers };
    }
}
