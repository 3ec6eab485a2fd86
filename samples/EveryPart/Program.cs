// Uses each part of Sampan that is a library once, and prints a line for each. eng/packaging/every-part prepares the
// cluster, starts this application, and ends it by closing its input.
//
// With the argument "local", it only runs a LocalServer, and prints its addresses.
using Medallion.Threading;
using Quartz;
using Sampan;
using Sampan.Server;

if (args is ["local"])
{
    await using var cluster = await LocalServer.StartAsync();
    Console.WriteLine(cluster.Endpoint);
    Console.WriteLine(cluster.KafkaAddress);
    await Console.OpenStandardInput().CopyToAsync(Stream.Null);
    return;
}

var builder = WebApplication.CreateBuilder(
[
    "--environment=Development", "--urls=http://127.0.0.1:0", "--SampanServices:LastGoodFile=last-good.json",
    "--SampanServices:StartTimeout=00:01:00", "--Sampan:RequestTimeout=1m", .. args,
]);
builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
builder.AddSampanServices("every-part");
builder.Services.AddHttpClient("self", http => http.BaseAddress = new("http://every-part"));
builder.Services.AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
builder.Services.AddSaga<Order>("order", saga => saga.Post("pay", "http://every-part/pay"));
builder.Services.AddSingleton<ClusterAlarms>();
builder.Services.AddSingleton(new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously));
builder.Services.AddQuartz(quartz =>
{
    quartz.UseSampanStore();
    quartz.ScheduleJob<Report>(trigger => trigger.WithIdentity("report").WithCronSchedule("* * * * * ?"));
});
builder.Services.AddQuartzHostedService();
builder.AddSampan().AddKeyValues().AddGroup<Counter>(1).Command<Add>("add");
var map = builder.Configuration["Shards"];
if (!string.IsNullOrEmpty(map))
{
    builder.AddShardedNpgsql(map);
}

var hasQueue = !string.IsNullOrEmpty(builder.Configuration["SampanServices:Kafka"]);
if (hasQueue)
{
    builder.Services.AddSingleton(new TaskCompletionSource<Order>(TaskCreationOptions.RunContinuationsAsynchronously));
    builder.Services.AddMessageHandler<Order, Packing>("orders");
}

await using var app = builder.Build();
app.MapGet("/", () => "found");
app.MapPost("/pay", () => Results.Ok());
await app.StartAsync();

using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
var stop = limit.Token;
Expect("configuration", "hello", app.Configuration["Greeting"]);
Expect("secrets", true, app.Configuration["Db:Password"] == "sesame");
Expect("embedded state", 5L, await Get<Group<Counter>>().ProposeAsync(new Add(5), stop));
await Get<KeyValueStore>().PutAsync("user/2", "bob", stop);
Expect("embedded key-value store", "bob", $"{(await Get<KeyValueStore>().GetAsync("user/2"))?.Value}");
await using (var client = new SampanClient(
    new SampanClientOptions { Addresses = [EndpointUrl()] }))
{
    Expect("key-value store", "ada", $"{(await client.KeyValues().GetAsync("user/1"))?.Value}");
    await client.KeyValues().WriteAsync(KeyWrite.Put("account/ann", "100"), KeyWrite.Put("account/bob", "0"));
    await client.KeyValues().WriteAsync(
        KeyWrite.Add("account/ann", -30).IfAtLeast(30), KeyWrite.Add("account/bob", 30));
    Expect("transfer", "30", $"{(await client.KeyValues().GetAsync("account/bob"))?.Value}");
}

// The saga retries its step until this instance is in the registry.
Expect("sagas", SagaState.Succeeded, (await Get<Saga<Order>>().RunAsync(new Order(10), stop)).State);
Expect("registry", "found", await Get<IHttpClientFactory>().CreateClient("self").GetStringAsync("/", stop));
Expect("jobs", "report", await Get<TaskCompletionSource<string>>().Task.WaitAsync(stop));
Expect("rate limits", true, await IsPermittedAsync(app.Services.GetRequiredKeyedService<QuotaRateLimiter>("calls")));
Expect("alarms", true, await Get<ClusterAlarms>().EndAllAsync("backup", stop) > 0);
await using (var held = await Get<IDistributedLockProvider>().AcquireLockAsync("import", cancellationToken: stop))
{
    Expect("locks", true, held.GetFencingToken() > 0);
}

if (!string.IsNullOrEmpty(map))
{
    await using var connection = await Get<ShardedDataSource>().OpenConnectionAsync("ada", stop);
    Expect("shards", $"{map}_000", connection.Database);
}

if (hasQueue)
{
    await Get<MessageSender>().SendAsync("orders", new Order(7), key: "ada", stop);
    Expect("messages", 7, (await Get<TaskCompletionSource<Order>>().Task.WaitAsync(stop)).Amount);
}

Console.WriteLine("all parts work");
await Console.OpenStandardInput().CopyToAsync(Stream.Null);
await app.StopAsync();

T Get<T>() where T : notnull => app.Services.GetRequiredService<T>();

string EndpointUrl() => $"http://{app.Configuration["SampanServices:Endpoints"]}";

// An instance has no permits before it has got its share.
async Task<bool> IsPermittedAsync(QuotaRateLimiter limiter)
{
    using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
    while (!limiter.AttemptAcquire().IsAcquired)
    {
        await timer.WaitForNextTickAsync(stop);
    }

    return true;
}

static void Expect<T>(string part, T expected, T found) => Console.WriteLine(Equals(expected, found)
    ? $"{part}: {found}"
    : throw new InvalidOperationException($"{part}: expected {expected}, but found {found}"));

sealed record Order(int Amount);

sealed class Packing(TaskCompletionSource<Order> received) : IMessageHandler<Order>
{
    public Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop) =>
        Task.FromResult(received.TrySetResult(message.Value));
}

sealed class Counter { public long Sum { get; set; } }

sealed record Add(long Number) : ICommand<Counter, long>
{
    public long Apply(Counter state, CommandContext context) => state.Sum += Number;
}

sealed class Report(TaskCompletionSource<string> ran) : IJob
{
    public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken)
    {
        ran.TrySetResult(context.Trigger.Key.Name);
        return ValueTask.CompletedTask;
    }
}
