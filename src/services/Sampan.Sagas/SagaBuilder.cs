using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Records;
using Sampan.Steps;

namespace Sampan;

/// <summary>
/// Describes the steps of a saga, in their order. If one is refused, the earlier ones are undone. Steps after the first
/// one without an undo must succeed: they are called until they do.
/// </summary>
/// <typeparam name="T">The input, which all steps get.</typeparam>
public sealed class SagaBuilder<T>
{
    private const int StepsMax = 50;

    private readonly List<StepDefinition> _steps = [];

    internal SagaBuilder()
    {
    }

    /// <summary>
    /// How long after its start a saga retries a failing step before it undoes the steps. It does not apply to undos,
    /// nor to steps after the first one without an undo.
    /// </summary>
    public TimeSpan TimeLimit { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long one call of a step or an undo can take. Then it is canceled and counts as an error. Without this
    /// setting, the limit is 30 seconds; for a step in code, it is <see cref="TimeLimit"/> if that is longer.
    /// </summary>
    public TimeSpan? CallLimit { get; set; }

    /// <summary>How long the cluster keeps the results. Until then, an ID cannot begin another saga.</summary>
    public TimeSpan KeepResults { get; set; } = TimeSpan.FromHours(1);

    /// <summary>
    /// A step that posts the input as JSON. The answer 200 means that it is done, and 422 that it is refused.
    /// Everything else is an error, after which the call is repeated.
    /// </summary>
    /// <param name="name">The name, unique in the saga. Later versions of the program keep it.</param>
    /// <param name="url">The endpoint, such as <c>http://bank-a/withdraw</c>.</param>
    /// <param name="undo">The endpoint that reverses the step.</param>
    public SagaBuilder<T> Post(string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url, string? undo = null)
    {
        var (run, back) = (UriOf(name, nameof(url), url), undo is null ? null : UriOf(name, nameof(undo), undo));
        return Add(new SagaStepRecord { Name = name, Undo = undo is not null }, provider =>
            new HttpStep(provider.GetRequiredService<IHttpClientFactory>(), run, back));
    }

    /// <summary>A step that posts the input as JSON, but changes nothing. So it needs no undo.</summary>
    /// <param name="name">The name, unique in the saga.</param>
    /// <param name="url">The endpoint.</param>
    public SagaBuilder<T> Check(string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url)
    {
        var run = UriOf(name, nameof(url), url);
        return Add(new SagaStepRecord { Name = name, Check = true }, provider =>
            new HttpStep(provider.GetRequiredService<IHttpClientFactory>(), run, undo: null));
    }

    /// <summary>
    /// A step that is code of this program. Its parameters come from dependency injection. It can be undone if it is an
    /// <see cref="IUndoableStep{T}"/>.
    /// </summary>
    /// <typeparam name="TStep">The class.</typeparam>
    /// <param name="name">The name, unique in the saga.</param>
    public SagaBuilder<T> Step<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>(
        string name)
        where TStep : ISagaStep<T>
    {
        return Add(
            new SagaStepRecord { Name = name, Undo = typeof(IUndoableStep<T>).IsAssignableFrom(typeof(TStep)) },
            provider => new CodeStep<T, TStep>(
                provider.GetRequiredService<IServiceScopeFactory>(),
                SampanSagaExtensions.TypeOf<T>(provider)),
            isCode: true);
    }

    /// <summary>Returns the definition, or throws if it is wrong.</summary>
    internal SagaDefinition Build(string saga)
    {
        if (_steps.Count is 0 or > StepsMax)
        {
            throw new ArgumentException(
                $"The saga \"{saga}\" has {_steps.Count} steps; it must have 1 to {StepsMax}.", nameof(saga));
        }

        CheckTime(saga, nameof(TimeLimit), TimeLimit, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));
        if (CallLimit is { } callLimit)
        {
            CheckTime(saga, nameof(CallLimit), callLimit, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));
        }

        CheckTime(saga, nameof(KeepResults), KeepResults, TimeSpan.FromMinutes(1), TimeSpan.FromDays(90));
        return new SagaDefinition(saga, _steps, TimeLimit, CallLimit, KeepResults);
    }

    private static void CheckTime(string saga, string setting, TimeSpan value, TimeSpan least, TimeSpan most)
    {
        if (value < least || value > most)
        {
            throw new ArgumentException(
                $"{setting} of the saga \"{saga}\" is {value}; it must be {least} to {most}.", nameof(saga));
        }
    }

    private static Uri UriOf(string name, string parameter, string value) =>
        Uri.TryCreate(value, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? uri
            : throw new ArgumentException(
                $"The address of the step \"{name}\" is \"{value}\"; it must be like http://bank-a/withdraw.",
                parameter);

    /// <summary>Adds a step, or throws if its name is wrong.</summary>
    internal SagaBuilder<T> Add(SagaStepRecord step, Func<IServiceProvider, IStepCode> create, bool isCode = false)
    {
        if (!SagaKeys.IsName(step.Name))
        {
            throw new ArgumentException($"The name of a step is \"{step.Name}\"; {SagaKeys.NameRule}.", nameof(step));
        }

        if (_steps.Exists(other => string.Equals(other.Record.Name, step.Name, StringComparison.Ordinal)))
        {
            throw new ArgumentException($"Two steps have the name \"{step.Name}\". Each needs its own.", nameof(step));
        }

        _steps.Add(new StepDefinition(step, create) { IsCode = isCode });
        return this;
    }
}
