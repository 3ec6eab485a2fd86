using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Sampan.Steps;

namespace Sampan;

/// <summary>The results of the steps that are done. A result remains after its step is undone. Any thread.</summary>
public sealed class SagaResults : IEquatable<SagaResults>
{
    private readonly JsonSerializerOptions? _json;
    private readonly IReadOnlyList<string> _timedOut;

    private SagaResults(
        IReadOnlyDictionary<string, JsonElement> values, JsonSerializerOptions? json, IReadOnlyList<string> timedOut)
    {
        Values = values;
        _json = json;
        _timedOut = timedOut;
    }

    /// <summary>No results.</summary>
    internal static SagaResults None { get; } =
        new(new Dictionary<string, JsonElement>(StringComparer.Ordinal), json: null, timedOut: []);

    /// <summary>The JSON of the results, by the names of their steps.</summary>
    internal IReadOnlyDictionary<string, JsonElement> Values { get; }

    /// <summary>Returns the result of a step.</summary>
    /// <exception cref="InvalidOperationException">There is none, or the type would lose a value.</exception>
    public TResult Get<TResult>(string step) => TryGet<TResult>(step, out var result)
        ? result
        : throw new InvalidOperationException(
            $"The step \"{step}\" has no result. Steps with a result: {(Values.Count == 0 ? "none" : ToString())}.");

    /// <summary>
    /// Returns whether a step has a result. Use it in the step's undo, which also runs if the answer was lost.
    /// </summary>
    /// <exception cref="InvalidOperationException">The type would lose a value of the result.</exception>
    public bool TryGet<TResult>(string step, [NotNullWhen(true)] out TResult? result)
    {
        result = default;
        if (Values.TryGetValue(step, out var value))
        {
            var type = StepResultType.JsonOf<TResult>(_json);
            result = SagaInput<TResult>.ForResult(step, type).FindLoss(value) is { } loss
                ? throw new InvalidOperationException($"{loss}.")
                : value.Deserialize(type);
            return result is not null;
        }

        return false;
    }

    /// <summary>
    /// Returns whether the saga has continued without the signal for a step of
    /// <see cref="SagaBuilder{T}.ContinueOnTimeout"/>.
    /// </summary>
    public bool HasTimedOut(string step) => _timedOut.Contains(step, StringComparer.Ordinal);

    /// <inheritdoc/>
    public bool Equals(SagaResults? other) => other is not null && Values.Count == other.Values.Count
        && _timedOut.SequenceEqual(other._timedOut, StringComparer.Ordinal)
        && Values.All(
            one => other.Values.TryGetValue(one.Key, out var value) && JsonElement.DeepEquals(one.Value, value));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as SagaResults);

    /// <inheritdoc/>
    public override int GetHashCode() => Values.Count;

    /// <summary>Returns the names of the steps. It omits the values, which can be secret.</summary>
    public override string ToString() => string.Join(", ", Values.Keys);

    /// <summary>Returns the results in a record.</summary>
    internal static SagaResults Of(
        Dictionary<string, JsonElement>? values, JsonSerializerOptions? json, IReadOnlyList<string>? timedOut = null) =>
        values is null && timedOut is null ? None : new SagaResults(values ?? None.Values, json, timedOut ?? []);
}
