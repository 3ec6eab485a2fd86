namespace Orders;

/// <summary>The state.</summary>
internal sealed class Book
{
    public Dictionary<int, Order> Orders { get; } = [];

    public long Placed { get; set; }
}
