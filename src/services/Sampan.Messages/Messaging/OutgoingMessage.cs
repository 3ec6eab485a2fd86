using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Confluent.Kafka;
using Sampan.Records;
using Sampan.Tenants;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>A message that is ready to be sent. The outbox stores it as JSON, so the names never change.</summary>
internal sealed class OutgoingMessage
{
    /// <summary>The format of the JSON: 1 for a message, and 2 for the start or the signal of a saga.</summary>
    public int Format { get; init; } = 1;

    public required string Topic { get; init; }

    public required string Id { get; set; }

    /// <summary>The ID that the application has chosen, which belongs to a tenant; null for a generated one.</summary>
    [JsonIgnore]
    public string? OwnId { get; init; }

    public string? Key { get; init; }

    public byte[]? Value { get; init; }

    public required Dictionary<string, string> Headers { get; init; }

    public TimeSpan? Delay { get; init; }

    /// <summary>The <see cref="SagaOrder"/> of format 2.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonElement? Saga { get; init; }

    /// <summary>The root of the environment that has stored the row; null in a row of version 0.4.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Root { get; set; }

    /// <summary>The name of the value's class; null if it has none.</summary>
    [JsonIgnore]
    public string? Type => Headers.GetValueOrDefault(MessageHeaders.Type)?.Split(' ')[0];

    /// <summary>Whether the value is not JSON.</summary>
    [JsonIgnore]
    public bool IsRaw { get; init; }

    /// <summary>How the application has chosen the tenant.</summary>
    [JsonIgnore]
    public TenantChoice TenantChoice { get; set; }

    /// <summary>Returns the row for the start or the signal of a saga.</summary>
    /// <remarks>
    /// A signal can precede its start, so the start has no key, and never waits for the signal's row.
    /// </remarks>
    public static OutgoingMessage Of(SagaOrder order) => new()
    {
        Format = 2,
        Topic = $"sagas/{order.Name}",
        Id = Guid.NewGuid().ToString(),
        Key = order.Start is null ? $"{order.Id}/{order.Step}/{order.Tenant}" : null,
        Headers = new(StringComparer.Ordinal),
        Saga = JsonSerializer.SerializeToElement(order, SagaJson.Readable.SagaOrder),
        TenantChoice = TenantChoice.Stated,
    };

    /// <summary>Reads a row; null if this version cannot.</summary>
    public static OutgoingMessage? Parse(string text)
    {
        try
        {
            var message = JsonSerializer.Deserialize<OutgoingMessage>(text, JsonSerializerOptions.Web);
            if (message is not { Topic: not null, Id: not null, Headers: not null })
            {
                return null;
            }

            return message.Format == (message.ReadOrder() is null ? 1 : 2) ? message : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Refuses different messages with one type and ID, because an inbox would skip the second.</summary>
    public static InvalidOperationException RefuseSharedId(string topic) => new(
        $"The code has sent two different messages of one type with the same Id to {topic}, so a handler would skip "
        + "the second one. Give each message an Id of its own, or none.");

    /// <summary>Returns the start or the signal of a saga; null for a message.</summary>
    public SagaOrder? ReadOrder() => Saga?.Deserialize(SagaJson.Readable.SagaOrder);

    /// <summary>
    /// Gives the message to the tenant whose database stores it, unless the application has chosen one.
    /// </summary>
    /// <param name="owner">The tenant of the database.</param>
    /// <param name="isNew">Whether the caller is the migration of that tenant, whichever tenant has begun it.</param>
    public void SetOwner(Tenant owner, bool isNew)
    {
        if (TenantChoice == TenantChoice.Stated)
        {
            return;
        }

        var own = Tenant.Parse(Headers.GetValueOrDefault(SagaCall.TenantHeaderName));
        if (TenantChoice == TenantChoice.Entered && !isNew && own is { IsUser: false }
            && !string.Equals(own.Name, owner.Name, StringComparison.Ordinal))
        {
            throw new InvalidOperationException(
                $"The code has entered the tenant \"{PlainText.Name(own.Name)}\", but sends a message for {Topic} from "
                + $"the database of \"{owner.Name}\". State whose message it is with MessageOptions.Tenant.");
        }

        SetTenant(owner);
    }

    /// <summary>Sets the tenant. Two tenants can choose the same ID, so the stored one begins with the name.</summary>
    public void SetTenant(Tenant tenant)
    {
        Headers[SagaCall.TenantHeaderName] = tenant.ToString();
        var id = OwnId is null ? Id : tenant.IsUser ? OwnId : $"{Uri.EscapeDataString(tenant.Name)}/{OwnId}";
        Id = MessageHeaders.IsId(id) ? id : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));
    }

    /// <summary>Returns it as an operation of a write to the key-value store.</summary>
    public KeyWrite ToKeyWrite()
    {
        List<KeyValuePair<string, string>> headers = [new(MessageHeaders.Id, Id), .. Headers];
        if (Delay is { } delay)
        {
            headers.AddRange(MessageHeaders.OfDelay(Topic, delay));
        }

        var key = Key is null ? default(Bytes?) : Key;
        var value = Value is null ? default(Bytes?) : Value;
        return KeyWrite.Send(Delay is null ? Topic : TopicNames.Delayed, key, value, headers);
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
