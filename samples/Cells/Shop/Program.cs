// Takes orders. Each cell has an instance of it. ../README.md says how to start them.
using Npgsql;
using Sampan;

var builder = WebApplication.CreateBuilder(args);
builder.AddSampanServices("orders");
builder.AddShardedNpgsql("shop");
var cell = builder.Configuration["SampanServices:Zone"];

var app = builder.Build();
app.MapPost("/{user}/{item}", async (string user, string item, ShardedDataSource shop, CancellationToken stop) =>
{
    // The database of this user, also if it is in another cell.
    await using var connection = await shop.OpenConnectionAsync(user, stop);
    await using var insert = new NpgsqlCommand("INSERT INTO orders (customer, item) VALUES ($1, $2)", connection)
    {
        Parameters = { new() { Value = user }, new() { Value = item } },
    };
    await insert.ExecuteNonQueryAsync(stop);
    return $"{item} for {user}: taken in cell {cell}, stored in cell {shop.ServerOf(user)}\n";
});
app.Run();
