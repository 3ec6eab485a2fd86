using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Tenants;

namespace Sampan.Outbox;

/// <summary>
/// A message that is ready to be sent, or an order for another <see cref="IOutboxTarget"/>. The outbox stores it as
/// JSON, so the names never change.
/// </summary>
internal sealed class OutboxEntry
{
    /// <summary>The format of a message.</summary>
    public const int MessageFormat = 1;

    /// <summary>The format of an entry with an <see cref="Order"/>.</summary>
    public const int OrderFormat = 2;

    /// <summary>The header with the tenant.</summary>
    public const string TenantHeader = "sampan-tenant";

    /// <summary>The header with the names of the value's class and its base classes.</summary>
    public const string TypeHeader = "sampan-type";

    private const int IdLengthMax = 200;

    /// <summary>The format of the JSON, which selects the target.</summary>
    public int Format { get; init; } = MessageFormat;

    public required string Topic { get; init; }

    public required string Id { get; set; }

    /// <summary>The ID that the application has chosen, which belongs to a tenant; null for a generated one.</summary>
    [JsonIgnore]
    public string? OwnId { get; init; }

    public string? Key { get; init; }

    public byte[]? Value { get; set; }

    public required Dictionary<string, string> Headers { get; init; }

    /// <summary>How long the cluster holds the message back.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>The name of a message that waits in the application's database; null for all others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Name { get; init; }

    /// <summary>When a named message is due.</summary>
    [JsonIgnore]
    public DateTimeOffset Due { get; init; }

    /// <summary>What the target of format 2 executes.</summary>
    [JsonPropertyName("saga")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonElement? Order { get; init; }

    /// <summary>The root of the environment that has stored the row; null in a row of version 0.4.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Root { get; set; }

    /// <summary>The name of the value's class; null if it has none.</summary>
    [JsonIgnore]
    public string? Type => Headers.GetValueOrDefault(TypeHeader)?.Split(' ')[0];

    /// <summary>Whether the value is not JSON.</summary>
    [JsonIgnore]
    public bool IsRaw { get; init; }

    /// <summary>How the application has chosen the tenant.</summary>
    [JsonIgnore]
    public TenantChoice TenantChoice { get; set; }

    /// <summary>Whether a text can be the ID of a message.</summary>
    public static bool IsId(string text) => text.Length is > 0 and <= IdLengthMax && !text.Any(char.IsControl);

    /// <summary>Reads a row; null if this version cannot.</summary>
    public static OutboxEntry? Parse(string text)
    {
        try
        {
            var message = JsonSerializer.Deserialize(text, OutboxJson.Default.OutboxEntry);
            if (message is not { Topic: not null, Id: not null, Headers: not null })
            {
                return null;
            }

            return message.Format == (message.Order is null ? MessageFormat : OrderFormat) ? message : null;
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

    /// <summary>Returns a copy with another value.</summary>
    public OutboxEntry WithValue(byte[] value)
    {
        var copy = (OutboxEntry)MemberwiseClone();
        copy.Value = value;
        return copy;
    }

    /// <summary>Returns the JSON of the row.</summary>
    public string Write() => JsonSerializer.Serialize(this, OutboxJson.Default.OutboxEntry);

    /// <summary>Returns the hash of a <see cref="Name"/> within its environment, topic, and tenant or user.</summary>
    public string HashName()
    {
        var tenant = Tenant.Parse(Headers.GetValueOrDefault(TenantHeader))?.Name;
        string?[] parts = [Root, Topic, tenant, Name];
        var text = string.Join('/', parts.Select(part => Uri.EscapeDataString(part ?? string.Empty)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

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

        var own = Tenant.Parse(Headers.GetValueOrDefault(TenantHeader));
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
        Headers[TenantHeader] = tenant.ToString();
        var id = OwnId is null ? Id : tenant.IsUser ? OwnId : $"{Uri.EscapeDataString(tenant.Name)}/{OwnId}";
        Id = IsId(id) ? id : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));
    }
}
