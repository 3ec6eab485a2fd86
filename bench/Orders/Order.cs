namespace Orders;

/// <summary>An order, with about 63 bytes of JSON.</summary>
internal sealed class Order
{
    public int Id { get; set; }

    public string Owner { get; set; } = string.Empty;

    public decimal Price { get; set; }

    public int Size { get; set; }
}
