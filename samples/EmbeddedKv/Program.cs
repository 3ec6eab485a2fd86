// A web service that is its own database: keys with versions, replicated over the instances of the service.
//
// Start:     dotnet run -- --environment Cluster --Sampan:Store=1 --urls http://127.0.0.1:5001
//            and the same with 2 and 3 in other terminals
// Use it:    curl -X PUT "http://127.0.0.1:5001/keys/color?value=red"
//            curl http://127.0.0.1:5002/keys/color
//            curl -X PUT "http://127.0.0.1:5003/keys/color?value=blue&version=1"     only if the version is 1
// Grow it:   dotnet run -- --environment Cluster --Sampan:Store=4 --Sampan:Stores:4=127.0.0.1:7004 \
//                --urls http://127.0.0.1:5004
//            curl -X POST http://127.0.0.1:5001/members/4
//            curl -X DELETE http://127.0.0.1:5001/members/1
// Look:      curl http://127.0.0.1:5001/status
var builder = WebApplication.CreateBuilder(args);
builder.AddSampan().AddGroup<Keys>(1).Command<Put>("put").Command<Delete>("delete");
builder.Services.AddHealthChecks().AddSampan();
var app = builder.Build();
app.UseSampanProblemDetails();
app.MapHealthChecks("/health");

app.MapGet("/keys/{key}", async (string key, Group<Keys> keys) =>
    await keys.ReadAsync(state => state.All.GetValueOrDefault(key)) is { } entry
        ? Results.Ok(entry)
        : Results.NotFound());
app.MapPut("/keys/{key}", (string key, string value, long? version, Group<Keys> keys) =>
    keys.ProposeAsync(new Put(key, value, version)));
app.MapDelete("/keys/{key}", (string key, Group<Keys> keys) => keys.ProposeAsync(new Delete(key)));

app.MapGet("/status", (SampanStore store) => store.Describe());
app.MapPost("/members/{store}", (ulong store, Group<Keys> keys, CancellationToken ended) =>
    keys.AddMemberAsync(store, ended));
app.MapDelete("/members/{store}", (ulong store, Group<Keys> keys, CancellationToken ended) =>
    keys.RemoveMemberAsync(store, ended));
app.Run();

/// <summary>The replicated state. Snapshots contain it as JSON.</summary>
sealed class Keys
{
    public SortedDictionary<string, Entry> All { get; } = new(StringComparer.Ordinal);
}

/// <summary>A value, and how often it was written. Immutable, so reads may return it.</summary>
sealed record Entry(string Value, long Version, DateTimeOffset Written);

/// <summary>Writes a key and returns its version. With a version, it writes only if this is the present one.</summary>
sealed record Put(string Key, string Value, long? Version) : ICommand<Keys, long>
{
    public long Apply(Keys state, CommandContext context)
    {
        var last = state.All.GetValueOrDefault(Key)?.Version ?? 0;
        if (Version is { } expected && expected != last)
        {
            throw new CommandException($"{Key} has version {last}, not {expected}");
        }

        state.All[Key] = new Entry(Value, last + 1, context.Time);
        return last + 1;
    }
}

/// <summary>Deletes a key and returns whether it existed.</summary>
sealed record Delete(string Key) : ICommand<Keys, bool>
{
    public bool Apply(Keys state, CommandContext context) => state.All.Remove(Key);
}
