using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Hybrid;
using Quartz;
using Sampan;

namespace Wallet;

internal static class Endpoints
{
    // Only the database refuses an unknown or suspended tenant by itself, and some requests do not use it.
    public static async ValueTask<object?> RequireActiveTenantAsync(
        EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        var map = call.HttpContext.RequestServices.GetRequiredService<ShardedDataSource>();
        var isSuspended = map.IsSuspended($"{call.HttpContext.GetRouteValue("tenant")}");
        return isSuspended ? Results.Problem(statusCode: 403) : await next(call);
    }

    public static void MapCustomers(this IEndpointRouteBuilder tenant)
    {
        tenant.MapPut("/accounts/{id}", (string id, uint balance, Books books, CancellationToken stop) =>
            books.Database.ExecuteSqlAsync(
                $"""INSERT INTO "Accounts" VALUES ({id}, {(long)balance}) ON CONFLICT DO NOTHING""", stop));
        tenant.MapGet("/accounts", (Books books, CancellationToken stop) =>
            books.Accounts.OrderBy(one => one.Id).ToDictionaryAsync(one => one.Id, one => one.Balance, stop));
        tenant.MapGet("/accounts/{id}/statement", (string id, Books books, CancellationToken stop) =>
            books.Lines.Where(line => line.Account == id).OrderBy(line => line.Id).ToListAsync(stop));

        // The cluster keeps the result of a saga for an hour, and the database keeps the payment for good.
        tenant.MapPost("/payments", async (Order order, Books books, Saga<Order> saga, CancellationToken stop) =>
            await books.Payments.FindAsync([order.Id], stop) switch
            {
                { } other when other.ToOrder() != order => throw new SagaConflictException($"{order.Id} is taken."),
                { State: not SagaState.Running } ended => new SagaResult(order.Id, ended.State),
                _ => await saga.RunAsync(order, order.Id, stop),
            });
        tenant.MapPost("/payments/{id}/approve", (string id, Saga<Order> saga, CancellationToken stop) =>
            AnswerAsync(saga.SignalAsync(id, "approval", stop)));
        tenant.MapPost("/payments/{id}/reject", (string id, Saga<Order> saga, CancellationToken stop) =>
            AnswerAsync(saga.RefuseAsync(id, "approval", "rejected", stop)));
        tenant.MapPost("/later/{seconds}", PayLaterAsync);
    }

    // A real service lets only its administrators call these endpoints.
    public static void MapAdministration(this WebApplication app, string? migration)
    {
        var all = app.Services.GetRequiredService<ShardedDbContextFactory<Books>>();
        var map = app.Services.GetRequiredService<ShardedDataSource>();
        app.MapPost("/tenants/{name}", (string name, CancellationToken stop) =>
            all.AddTenantAsync(name, (books, end) => books.Database.MigrateAsync(migration, end), stop));
        app.MapPost("/tenants/{name}/suspend", (string name, CancellationToken stop) =>
            map.SuspendTenantAsync(name, stop));
        app.MapPost("/tenants/{name}/resume", (string name, CancellationToken stop) =>
            map.ResumeTenantAsync(name, stop));
        app.MapDelete("/tenants/{name}", (string name, CancellationToken stop) => map.RemoveTenantAsync(name, stop));
        app.MapPost("/migrate", async (CancellationToken stop) =>
            string.Concat((await all.ForEachAsync((_, books, end) => MigrateAsync(books, end), stop))
                .Select(one => $"{one.Shard}: {one.Error?.Message ?? $"{one.Value} applied"}\n")));

        // This reads every database, so all instances share the result for five minutes.
        app.MapGet("/total", (HybridCache cache, CancellationToken stop) =>
            cache.GetOrCreateAsync("total", all, SumAsync, cancellationToken: stop));
    }

    private static async Task<IResult> AnswerAsync(Task<SignalOutcome> sending) => await sending switch
    {
        SignalOutcome.Accepted => Results.Ok(SignalOutcome.Accepted),
        SignalOutcome.NotFound => Results.NotFound(),
        var other => Results.Conflict(other),
    };

    private static async Task PayLaterAsync(
        uint seconds, Order order, Books books, IScheduler jobs, CancellationToken stop)
    {
        if (await books.Payments.AnyAsync(payment => payment.Id == order.Id, stop))
        {
            throw new SagaConflictException($"{order.Id} is taken.");
        }

        var options = new OneOffJobOptions { Name = order.Id, RequestRecovery = true };
        await jobs.ScheduleJob<PayLater, Order>(order, TimeSpan.FromSeconds(seconds), options, stop);
    }

    private static async Task<int> MigrateAsync(Books books, CancellationToken stop)
    {
        var pending = (await books.Database.GetPendingMigrationsAsync(stop)).Count();
        await books.Database.MigrateAsync(stop);
        return pending;
    }

    private static async ValueTask<long> SumAsync(ShardedDbContextFactory<Books> all, CancellationToken stop)
    {
        var sums = await all.ForEachAsync((_, books, end) => books.Accounts.SumAsync(one => one.Balance, end), stop);
        return sums.Sum(sum => sum.Value);
    }
}
