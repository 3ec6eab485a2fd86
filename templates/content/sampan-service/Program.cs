#if (database)
using Microsoft.EntityFrameworkCore;

#endif
var builder = WebApplication.CreateBuilder(args);
//-:cnd:noEmit
#if DEBUG
// For development: a cluster in this process, unless one runs on this computer.
await using var cluster = await Sampan.Server.LocalServer.StartIfNeededAsync(builder.Configuration);
//+:cnd:noEmit
#if (database)
builder.Configuration["SampanServices:Kafka"] ??= cluster?.KafkaAddress;
#endif
//-:cnd:noEmit
#endif
//+:cnd:noEmit
builder.AddSampanServices("sampan-service");
#if (database)
builder.Services.AddDbContext<ShopContext>(
    options => options.UseSqlite(builder.Configuration.GetConnectionString("Shop")));
builder.Services.AddTransactions<ShopContext>();
builder.Services.AddMessageHandler<OrderPlaced, Packing>("orders");
#endif

var app = builder.Build();
#if (database)
await using (var scope = app.Services.CreateAsyncScope())
{
    // Replace this call with migrations before you change the model.
    await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.EnsureCreatedAsync();
}

#endif
app.MapHealthChecks("/health");
app.MapGet("/", (IConfiguration configuration) => $"{configuration["Greeting"]}\n");
#if (database)
app.MapPost("/orders/{item}", (string item, Transactions<ShopContext> transactions, CancellationToken stop) =>
    transactions.RunAsync((Checkout checkout) => checkout.PlaceAsync(item, stop), stop));
app.MapGet("/parcels", (ShopContext shop, CancellationToken stop) => shop.Parcels.ToListAsync(stop));
#endif
app.Run();
