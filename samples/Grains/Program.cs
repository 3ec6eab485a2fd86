// Shopping carts as grains of Orleans, whose state is in the key-value store of a cluster.
//
// The cluster:  sampan dev
// The silo:     dotnet run -- --urls http://127.0.0.1:5001
// Use it:       curl -X POST http://127.0.0.1:5001/ada/tea
//               curl http://127.0.0.1:5001/ada
using Orleans.Storage;
using Sampan;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSampanClient(options =>
{
    options.Addresses = (builder.Configuration["Cluster"] ?? "http://127.0.0.1:2379").Split(',');
    options.RequestTimeout = TimeSpan.FromSeconds(20);
});
builder.Services.AddSingleton(services => services.GetRequiredService<SampanClient>().KeyValues());
builder.UseOrleans(silo =>
{
    silo.UseLocalhostClustering(builder.Configuration.GetValue("SiloPort", 11111), gatewayPort: 0);
    silo.Services.AddKeyedSingleton<IGrainStorage, SampanGrainStorage>("sampan");
});
var app = builder.Build();
app.MapPost("/{cart}/{article}", (string cart, string article, IGrainFactory grains) =>
    grains.GetGrain<ICart>(cart).AddAsync(article));
app.MapGet("/{cart}", (string cart, IGrainFactory grains) => grains.GetGrain<ICart>(cart).ListAsync());
app.MapDelete("/{cart}", (string cart, IGrainFactory grains) => grains.GetGrain<ICart>(cart).ClearAsync());
app.Run();

public interface ICart : IGrainWithStringKey
{
    Task AddAsync(string article);

    Task<string[]> ListAsync();

    Task ClearAsync();
}

public sealed class Cart([PersistentState("articles", "sampan")] IPersistentState<List<string>> articles) : Grain, ICart
{
    public async Task AddAsync(string article)
    {
        articles.State.Add(article);
        try
        {
            await articles.WriteStateAsync();
        }
        catch (OrleansException)
        {
            // The write may have taken effect. The next call reads the state again.
            DeactivateOnIdle();
            throw;
        }
    }

    public Task<string[]> ListAsync() => Task.FromResult(articles.State.ToArray());

    public Task ClearAsync() => articles.ClearStateAsync();
}

// Each state is one key. The revision of its last write is the ETag, so a silo with an old state cannot overwrite it.
public sealed class SampanGrainStorage(KeyValueStore store, IGrainStorageSerializer serializer) : IGrainStorage
{
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var found = await store.GetAsync(KeyOf(stateName, grainId));
        grainState.State = found is { } some
            ? serializer.Deserialize<T>(new BinaryData(some.Value.Memory))
            : Activator.CreateInstance<T>();
        (grainState.ETag, grainState.RecordExists) = (found?.Revision.ToString(), found is not null);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var put = KeyWrite.Put(KeyOf(stateName, grainId), serializer.Serialize(grainState.State).ToMemory());
        var revision = await WriteAsync(put, grainState.ETag);
        (grainState.ETag, grainState.RecordExists) = (revision.ToString(), true);
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await WriteAsync(KeyWrite.Delete(KeyOf(stateName, grainId)), grainState.ETag);
        (grainState.State, grainState.ETag, grainState.RecordExists) = (Activator.CreateInstance<T>(), null, false);
    }

    private static string KeyOf(string stateName, GrainId grainId) => $"grains/{stateName}/{grainId}";

    // The client retries while a leader is elected. The write takes effect once, so it never conflicts with itself.
    private async Task<ulong> WriteAsync(KeyWrite write, string? eTag)
    {
        var result = await store.WriteAsync(eTag is null ? write.IfAbsent() : write.IfRevision(ulong.Parse(eTag)));
        return result.Succeeded
            ? result.Revision
            : throw new InconsistentStateException($"another silo has changed the state since revision {eTag ?? "0"}");
    }
}
