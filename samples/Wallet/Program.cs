// A wallet service with one PostgreSQL database for each tenant. README.md says how to start it.
using Microsoft.EntityFrameworkCore;
using Quartz;
using Sampan;
using Wallet;

var builder = WebApplication.CreateBuilder(args);
builder.AddSampanServices("wallet");

// With --Version=1, the service acts as its earlier version, which lacks one step and one migration.
var isVersion1 = builder.Configuration["Version"] is "1";

// The password is a secret of the cluster, and can change while the service runs.
string Password() => builder.Configuration["Db:Password"] ?? throw new InvalidOperationException("No Db:Password.");
builder.AddShardedNpgsql(
    "wallet", source => source.UsePasswordProvider(_ => Password(), (_, _) => ValueTask.FromResult(Password())));

// Sagas, messages and jobs get their tenant from this function too. A real service uses the signed-in user.
builder.AddShardedDbContext<Books>(
    "wallet",
    services => services.GetRequiredService<IHttpContextAccessor>().HttpContext?.GetRouteValue("tenant") as string,
    options => options.UseNpgsql(npgsql => npgsql.EnableRetryOnFailure()));
builder.Services.AddTransactions<Books>().AddScoped<Ledger>();

builder.Services.AddSaga<Order>("pay", saga =>
{
    saga.Step<Withdraw>("withdraw")
        .WaitFor("approval", TimeSpan.FromDays(3)).When(order => order.Amount >= 1000)
        .Step<Deposit>("deposit");
    if (!isVersion1)
    {
        saga.Send("receipts", key: order => order.From);
    }

    saga.TimeLimit = TimeSpan.FromMinutes(10);
    saga.CallLimit = TimeSpan.FromSeconds(30);
});
builder.Services.AddMessageHandler<Line, AddToStatement>("bookings");
builder.Services.AddQuartzHostedService().AddQuartz(quartz =>
{
    quartz.ConfigureScheduler(scheduler => scheduler.InstanceName = "wallet");
    quartz.UseSampanStore();
    quartz.UseDefaultRetryPolicy(RetryPolicy.Fixed(10, TimeSpan.FromSeconds(10)));
    quartz.ScheduleJob<CloseDay>(trigger => trigger.WithIdentity("close-day").WithCronSchedule("0 0 3 * * ?"));
});
builder.Services.AddProblemDetails().AddSampanCache().AddHybridCache();

// An order with a missing or null property gets status 400.
builder.Services.ConfigureHttpJsonOptions(json =>
{
    json.SerializerOptions.RespectRequiredConstructorParameters = true;
    json.SerializerOptions.RespectNullableAnnotations = true;
});

var app = builder.Build();
app.UseExceptionHandler(new ExceptionHandlerOptions
{
    AllowStatusCode404Response = true,
    StatusCodeSelector = exception => exception switch
    {
        ShardNotFoundException { IsSuspended: true } => 403,
        ShardNotFoundException { IsRetryable: false } => 404,
        TenantExistsException or SagaConflictException or ObjectAlreadyExistsException => 409,
        ArgumentException or BadHttpRequestException => 400,
        _ => 500,
    },
});
app.MapHealthChecks("/health");
app.MapGroup("/tenants/{tenant}").AddEndpointFilter(Endpoints.RequireActiveTenantAsync).MapCustomers();
app.MapAdministration(migration: isVersion1 ? "Accounts" : null);
app.Run();
