using Sampan.Base;
using Sampan.Records;

namespace Sampan.Simulation.Sagas;

/// <summary>The steps of simulated sagas.</summary>
internal static class SagaShapes
{
    // u: can be undone; c: changes nothing; p and f: cannot be undone.
    // r: can be undone, and has a result; w: waits for a signal; e: runs at the end.
    // t: a reservation, which is confirmed after the other steps.
    private static readonly string[] _shapes =
    [
        "uu", "uuu", "uup", "upf", "ucpf", "pf", "ucu", "uupf", "rrp", "rwp", "wrwe", "rwrpe", "rue",
        "twt", "tcp", "wpe",
    ];

    // Short enough that signals often meet the timeout.
    private static readonly TimeSpan _wait = TimeSpan.FromSeconds(5);

    /// <summary>All steps that a program knows.</summary>
    public static IReadOnlyList<SagaStepRecord> Steps { get; } =
    [
        .. _shapes.SelectMany(StepsOf).Where(step => !step.Confirm)
            .DistinctBy(step => step.Name, StringComparer.Ordinal),
    ];

    /// <summary>Draws the steps of a saga.</summary>
    public static IReadOnlyList<SagaStepRecord> Draw(Prng prng) => StepsOf(_shapes[prng.NextBelow(_shapes.Length)]);

    private static SagaStepRecord[] StepsOf(string shape) =>
    [
        .. shape.Select((kind, i) => new SagaStepRecord
        {
            Name = $"{kind}{i}",
            Undo = kind is 'u' or 'r' or 't',
            Check = kind is 'c' or 'w',
            Result = kind == 'r',
            Wait = kind == 'w' ? _wait : null,
            Finally = kind == 'e',
        }),
        .. shape.Index().Where(one => one.Item == 't')
            .Select(one => new SagaStepRecord { Name = $"t{one.Index}.confirm", Confirm = true }),
    ];
}
