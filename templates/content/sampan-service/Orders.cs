using Microsoft.EntityFrameworkCore;

/// <summary>The database. Sampan adds the tables of its inbox and its outbox.</summary>
internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Parcel> Parcels => Set<Parcel>();
}

internal sealed record Order(string Item, int Id = 0);

internal sealed record Parcel(int OrderId, string Item, int Id = 0);

internal sealed record OrderPlaced(int OrderId, string Item);

/// <summary>Runs in the transaction of a request. The message is sent if and only if the order is stored.</summary>
internal sealed class Checkout(ShopContext shop, IOutbox outbox)
{
    public async Task<Order> PlaceAsync(string item, CancellationToken stop)
    {
        var order = new Order(item);
        shop.Orders.Add(order);

        // This save generates the ID of the order, but does not commit.
        await shop.SaveChangesAsync(stop);
        await outbox.SendAsync("orders", new OrderPlaced(order.Id, item), key: $"{order.Id}");
        return order;
    }
}

/// <summary>Adds a parcel for each order. Sampan saves the changes, and skips a message that arrives again.</summary>
[Transactional<ShopContext>]
internal sealed class Packing(ShopContext shop) : IMessageHandler<OrderPlaced>
{
    public async Task HandleAsync(ReceivedMessage<OrderPlaced> message, CancellationToken stop) =>
        await shop.Parcels.AddAsync(new Parcel(message.Value.OrderId, message.Value.Item), stop);
}
