using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Records;
using Sampan.Running;
using Sampan.Steps;

namespace Sampan;

/// <summary>
/// Starts sagas, and reads how far they are. A program gets it by dependency injection after <c>AddSaga</c>. The IDs
/// that callers choose belong to the <see cref="CurrentTenant"/>. Any thread.
/// </summary>
/// <typeparam name="T">The input of the saga.</typeparam>
public sealed class Saga<T>
{
    private readonly SagaContext _context;
    private readonly IServiceProvider _services;
    private readonly SagaStarter _starter;
    private readonly SagaDefinition _definition;
    private readonly SagaInput<T> _input;
    private readonly Func<T, IReadOnlyList<SagaStepRecord>> _select;

    internal Saga(
        SagaContext context,
        SagaHost host,
        SagaDefinition definition,
        SagaInput<T> input,
        Func<T, IReadOnlyList<SagaStepRecord>> select,
        IServiceProvider services)
    {
        (_context, Host, _definition, _input, _select) = (context, host, definition, input, select);
        _services = services;
        _starter = new SagaStarter(context, host) { Tenants = services.GetRequiredService<CurrentTenant>() };
    }

    /// <summary>Executes the sagas in this process.</summary>
    internal SagaHost Host { get; }

    /// <summary>
    /// Starts a saga, and returns when it has ended, waits for a signal or has raised an alarm. Cancellation ends the
    /// wait, not the saga.
    /// </summary>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> RunAsync(T input, CancellationToken cancellation = default) =>
        _starter.RunAsync(StepsOf(input), _input.Write(input), NoId(), cancellation);

    /// <summary>
    /// The same with an ID of the caller, such as the number of an order. If the ID is known, no other saga starts, and
    /// the result is that of the first one.
    /// </summary>
    /// <exception cref="ArgumentException">The ID is not allowed.</exception>
    /// <exception cref="SagaConflictException">The ID belongs to a saga with another input.</exception>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> RunAsync(T input, string id, CancellationToken cancellation = default) =>
        _starter.RunAsync(StepsOf(input), _input.Write(input), SagaStarter.Checked(id), cancellation);

    /// <summary>Starts a saga, and returns when the cluster has stored it.</summary>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> StartAsync(T input, CancellationToken cancellation = default) =>
        _starter.StartAsync(StepsOf(input), _input.Write(input), NoId(), cancellation);

    /// <summary>The same with an ID of the caller, such as the number of an order.</summary>
    /// <exception cref="ArgumentException">The ID is not allowed.</exception>
    /// <exception cref="SagaConflictException">The ID belongs to a saga with another input.</exception>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> StartAsync(T input, string id, CancellationToken cancellation = default) =>
        _starter.StartAsync(StepsOf(input), _input.Write(input), SagaStarter.Checked(id), cancellation);

    /// <summary>
    /// Returns how far a saga is; null if it is unknown. Results are kept for <see cref="SagaBuilder{T}.KeepResults"/>.
    /// </summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public async Task<SagaResult?> FindAsync(string id, CancellationToken cancellation = default) =>
        await _starter.FindAsync(SagaStarter.Checked(id), cancellation).ConfigureAwait(false) switch
        {
            { Open: { } open } => _context.ResultOf(id, open),
            { Ended: { } ended } => _context.ResultOf(id, ended),
            _ => null,
        };

    /// <summary>
    /// Lets a saga continue after a step of <see cref="SagaBuilder{T}.WaitFor"/>, also if the saga has not reached the
    /// step yet. Any instance can send the signal. The first signal for a step decides, so a retry is safe.
    /// </summary>
    /// <exception cref="ArgumentException">The ID is not allowed, or no step with this name waits.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public Task<SignalOutcome> SignalAsync(string id, string step, CancellationToken cancellation = default) =>
        SendAsync(id, step, refusal: null, cancellation);

    /// <summary>Like <see cref="SignalAsync"/>, but the signal refuses the step, so the saga is undone.</summary>
    /// <exception cref="ArgumentException">The ID, the step or the reason is not allowed.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public Task<SignalOutcome> RefuseAsync(
        string id, string step, string reason, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        return SendAsync(id, step, PlainText.Line(reason), cancellation);
    }

    private string? NoId()
    {
        if (_services.GetRequiredService<InboxAttempts>().IsRunning)
        {
            Mistakes.Report(
                _services,
                DefaultCase.SagaWithoutIdInInbox,
                $"The work of an inbox starts the saga {_definition.Name} without an ID, so each retry starts another "
                + "one. Start it after the inbox call, with an ID such as the number of the order.");
        }

        return null;
    }

    private IReadOnlyList<SagaStepRecord> StepsOf(T input) =>
        _select(input ?? throw new ArgumentNullException(nameof(input)));

    private Task<SignalOutcome> SendAsync(string id, string step, string? refusal, CancellationToken cancellation)
    {
        var waits = _definition.Steps.Where(one => one.Record.Wait is not null).Select(one => one.Record.Name).ToList();
        if (!waits.Contains(step, StringComparer.Ordinal))
        {
            throw new ArgumentException(
                $"The step is \"{PlainText.Name(step)}\"; it must be one that waits for a signal. The saga "
                + $"\"{_context.Keys.Name}\" has {string.Join(", ", waits.DefaultIfEmpty("none"))}.",
                nameof(step));
        }

        var signal = new SagaSignal { Refusal = refusal, At = _context.Time.GetUtcNow() };
        return SendAsync(SagaStarter.Checked(id), step, signal, cancellation);
    }

    private async Task<SignalOutcome> SendAsync(string id, string step, SagaSignal signal, CancellationToken stop) =>
        await _starter.FindAsync(id, stop).ConfigureAwait(false) is { Uuid: { } uuid } found
            ? await new SignalSender(_context.Cluster, _context.Keys)
                .SendAsync(found.Key, step, signal with { Uuid = uuid }, stop).ConfigureAwait(false)
            : SignalOutcome.NotFound;
}
