using Sampan;

namespace Orders;

/// <summary>Adds orders, or changes those that exist.</summary>
internal sealed record Place(Order[] Orders) : ICommand<Book, long>
{
    public long Apply(Book state, CommandContext context)
    {
        foreach (var order in Orders.Where(order => !state.Orders.TryAdd(order.Id, order)))
        {
            state.Orders[order.Id].Price = order.Price;
        }

        return state.Placed += Orders.Length;
    }
}
