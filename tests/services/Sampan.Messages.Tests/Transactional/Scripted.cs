using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>A step and a handler whose code is a function of the test, with EF Core or with a connection.</summary>
internal class Scripted(IServiceProvider services, Scripted.Script script)
    : IConfirmableStep<Order>, IMessageHandler<Order>
{
    public IServiceProvider Services => services;

    public IOutbox Outbox => services.GetRequiredService<IOutbox>();

    public DbTransaction Transaction => services.GetRequiredService<DbTransaction>();

    public BankContext? Context => services.GetService<BankContext>();

    public Order Input { get; private set; } = new("ann", 0);

    public SagaCall? Call { get; private set; }

    public ReceivedMessage<Order>? Message { get; private set; }

    public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop)
    {
        Input = input;
        Call = call;
        return script.Code(this);
    }

    public async Task<SagaAnswer> UndoAsync(Order input, SagaCall call, CancellationToken stop)
    {
        await AddAsync(input.Number);
        return SagaAnswer.Done;
    }

    public async Task<SagaAnswer> ConfirmAsync(Order input, SagaCall call, CancellationToken stop)
    {
        await SendAsync("confirmed");
        return SagaAnswer.Done;
    }

    public Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
    {
        Input = message.Value;
        Message = message;
        return script.Code(this);
    }

    public Task SendAsync(string text, string key = "ann") =>
        Outbox.SendAsync("orders", text, key, new() { IsRaw = true });

    /// <summary>Reads the balance without a lock.</summary>
    public async Task<decimal> ReadAsync(string owner = "ann") => Context is { } context
        ? (await context.Accounts.SingleAsync(one => one.Owner == owner)).Balance
        : Convert.ToDecimal(
            await ExecuteAsync($"""select "Balance" from "Accounts" where "Owner" = '{owner}'"""),
            CultureInfo.InvariantCulture);

    /// <summary>Sets the balance. A context does not save it.</summary>
    public async Task WriteAsync(decimal balance, string owner = "ann")
    {
        if (Context is { } context)
        {
            (await context.Accounts.SingleAsync(one => one.Owner == owner)).Balance = balance;
            return;
        }

        await ExecuteAsync(FormattableString.Invariant(
            $"""update "Accounts" set "Balance" = {balance} where "Owner" = '{owner}'"""));
    }

    public async Task AddAsync(decimal amount, string owner = "ann") =>
        await WriteAsync(await ReadAsync(owner) + amount, owner);

    public Task SaveAsync() => Context?.SaveChangesAsync() ?? Task.CompletedTask;

    /// <summary>Takes the amount of the input from ann, or refuses.</summary>
    public async Task<SagaAnswer> PayAsync()
    {
        if (await ReadAsync() < Input.Number)
        {
            return SagaAnswer.Refused("no money");
        }

        await AddAsync(-Input.Number);
        await SendAsync("paid");
        return SagaAnswer.Done;
    }

    public async Task<object?> ExecuteAsync(string sql)
    {
        await using var command = Transaction.Connection!.CreateCommand();
        command.Transaction = Transaction;
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    /// <summary>The code of the test.</summary>
    internal sealed class Script
    {
        public Func<Scripted, Task<SagaAnswer>> Code { get; set; } = one => one.PayAsync();
    }

    [Transactional<BankContext>]
    internal sealed class InContext(IServiceProvider services, Script script) : Scripted(services, script);

    [Transactional<DbConnection>]
    internal sealed class InConnection(IServiceProvider services, Script script) : Scripted(services, script);
}
