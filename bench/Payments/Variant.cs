namespace Payments;

/// <summary>A way to handle payments. Each has its own process, database and topics.</summary>
internal sealed record Variant(string Name, string System, string Isolation)
{
    public static Variant Sampan { get; } = new("sampan", "Sampan", "Read committed");

    public static Variant Wolverine { get; } = new("wolverine", "Wolverine", "Read committed");

    public static Variant Serializable { get; } = new("serializable", "Sampan", "Serializable");

    public static IReadOnlyList<Variant> All { get; } = [Sampan, Wolverine, Serializable];

    public string Payments => $"{Name}-payments";

    public string Receipts => $"{Name}-receipts";
}
