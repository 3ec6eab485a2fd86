// Orders that take articles from a stock, in a key-value store on disk.
//
// One store:     dotnet run
// Three stores:  dotnet run -- --environment Cluster --Sampan:Store=1 --urls http://127.0.0.1:5001
//                and the same with 2 and 3 in other terminals
// Use it:        curl -X POST "http://127.0.0.1:5001/tea/stock?count=10"
//                curl -X POST "http://127.0.0.1:5001/tea/orders?count=3"
//                curl http://127.0.0.1:5002/tea/orders
using static Sampan.KeyWrite;

var builder = WebApplication.CreateBuilder(args);
builder.AddSampan().AddKeyValues();
var app = builder.Build();
app.MapPost("/{article}/stock", (string article, long count, KeyValueStore store) =>
    store.AddAsync($"{article}/stock", count));
app.MapPost("/{article}/orders", async (string article, uint count, KeyValueStore store) =>
{
    var order = $"{article}/order/{await store.NextAsync($"{article}/last"):D8}";

    // Both keys change, or none does.
    var written = await store.WriteAsync(
        Add($"{article}/stock", -count).IfAtLeast(count), Put(order, count.ToString()));
    return written.Succeeded ? Results.Text(order) : Results.Conflict($"there are fewer than {count}");
});
app.MapGet("/{article}/orders", (string article, KeyValueStore store) =>
    store.ScanAsync($"{article}/order/").Select(order => $"{order.Key}: {order.Value}"));
app.Run();
