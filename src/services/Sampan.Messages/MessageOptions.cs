using System.Text;
using Sampan.Messaging;

namespace Sampan;

/// <summary>The optional settings of one message.</summary>
public sealed record MessageOptions
{
    private const int HeaderBytesMax = 32_000;

    private static readonly TimeSpan _namedDelayMax = TimeSpan.FromDays(3660);

    /// <summary>
    /// The ID, with up to 200 characters; by default a new one. A transactional handler handles only the
    /// first message of each type with an ID. If the message has a tenant, its ID is <c>TENANT/ID</c>.
    /// </summary>
    public string? Id { get; init; }

    /// <summary>The tenant for which the handlers work; by default, the <see cref="CurrentTenant"/>.</summary>
    public string? Tenant { get; init; }

    /// <summary>Headers, which are stored as UTF-8. Names that begin with <c>sampan-</c> are reserved.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>How long the cluster holds the message back. The topic must then exist.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>
    /// The name of a delayed message, with up to 200 characters. The message replaces a waiting one that has the same
    /// name, topic and tenant, and <see cref="IOutbox.CancelAsync"/> cancels it. It needs a transaction, in whose
    /// database it waits until it is due.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// Whether the value is stored as it is, and not as JSON. It must be a <c>byte[]</c>, or a string for UTF-8.
    /// </summary>
    public bool IsRaw { get; init; }

    /// <summary>Whether no other tenant can have the ID.</summary>
    internal bool IsIdUnique { get; init; }

    /// <summary>Throws an <see cref="ArgumentException"/> that names the wrong option.</summary>
    public void Validate()
    {
        var headers = Headers ?? Enumerable.Empty<KeyValuePair<string, string>>();
        if (Id is not null && !MessageHeaders.IsId(Id))
        {
            throw Wrong(nameof(Id), $"\"{PlainText.Name(Id)}\"; it must have 1 to 200 printable characters");
        }

        if (Tenant is not null && (string.IsNullOrWhiteSpace(Tenant) || Tenant.Length > Tenants.Tenant.NameLengthMax))
        {
            throw Wrong(nameof(Tenant), $"\"{PlainText.Name(Tenant)}\"; it must have 1 to 200 characters");
        }

        if (Delay < TimeSpan.Zero)
        {
            throw Wrong(nameof(Delay), $"{Delay}; it must not be negative");
        }

        if (Name is not null && !MessageHeaders.IsId(Name))
        {
            throw Wrong(nameof(Name), $"\"{PlainText.Name(Name)}\"; it must have 1 to 200 printable characters");
        }

        if (Name is not null && (Delay is null || Delay > _namedDelayMax))
        {
            throw Wrong(nameof(Delay), $"{Delay?.ToString() ?? "missing"}; with a Name, it must be 0 to 3,660 days");
        }

        if (headers.Select(header => header.Key).FirstOrDefault(IsReserved) is { } reserved)
        {
            throw Wrong(
                nameof(Headers),
                $"wrong at \"{PlainText.Name(reserved)}\". A name must not be empty or begin with sampan-, and a "
                + "delayed message must not have the headers topic, delay, at and partition");
        }

        if (headers.Sum(one => 32 + Encoding.UTF8.GetByteCount(one.Key + one.Value)) is > HeaderBytesMax and var size)
        {
            throw Wrong(nameof(Headers), $"{size} bytes long; the limit is {HeaderBytesMax}");
        }

        static ArgumentException Wrong(string option, string problem) => new($"{option} is {problem}.", option);

        bool IsReserved(string name) => name.Length == 0 || name.StartsWith("sampan-", StringComparison.Ordinal)
            || (Delay is not null && MessageHeaders.IsOfDelay(name));
    }
}
