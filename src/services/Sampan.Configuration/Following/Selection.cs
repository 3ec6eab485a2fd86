using Sampan.Documents;

namespace Sampan.Following;

/// <summary>
/// Decides which values an instance uses. New values of a layer are checked together with those of the other layers. If
/// they are wrong, the layer keeps the values that it has.
/// </summary>
internal sealed class Selection(int layers, Func<IReadOnlyList<LayerValues>, string?> check)
{
    private readonly IReadOnlyList<LayerValues>?[] _offered = new IReadOnlyList<LayerValues>?[layers];
    private readonly Rejection?[] _rejected = new Rejection?[layers];

    /// <summary>The values in use, by layer; null until all layers are known and correct.</summary>
    public IReadOnlyList<LayerValues>? Accepted { get; private set; }

    /// <summary>What each layer has refused of its newest values, or null.</summary>
    public IReadOnlyList<Rejection?> Rejected => _rejected;

    /// <summary>Whether all layers are known.</summary>
    public bool IsComplete => Array.TrueForAll(_offered, offered => offered is not null);

    /// <summary>The last alternative of each known layer: its main release, until it is extended.</summary>
    public IReadOnlyList<LayerValues> Main =>
        [.. _offered.OfType<IReadOnlyList<LayerValues>>().Select(offered => offered[^1])];

    /// <summary>Begins with values that were correct in the last run.</summary>
    public void Restore(IReadOnlyList<LayerValues> values)
    {
        Accepted = values;
        Improve();
    }

    /// <summary>New alternatives of a layer, the preferred one first.</summary>
    public void Offer(int layer, IReadOnlyList<LayerValues> alternatives)
    {
        _offered[layer] = alternatives;
        if (Accepted is null)
        {
            Begin();
        }
        else
        {
            Improve();
        }
    }

    /// <summary>Adds alternatives of a layer, which are used only if all others are wrong.</summary>
    public void Extend(int layer, IReadOnlyList<LayerValues> alternatives) =>
        Offer(layer, [.. _offered[layer] ?? [], .. alternatives]);

    private void Begin()
    {
        var preferred = _offered.OfType<IReadOnlyList<LayerValues>>().Select(offered => offered[0]).ToArray();
        if (preferred.Length < layers)
        {
            return;
        }

        if (check(preferred) is not { } reason)
        {
            Accepted = preferred;
            Array.Clear(_rejected);
            return;
        }

        // The first alternative that makes all correct shows which release is wrong. Otherwise the last layer is named,
        // because it overrides the others.
        for (var layer = 0; layer < layers; layer++)
        {
            foreach (var alternative in (_offered[layer] ?? []).Skip(1))
            {
                var candidate = With(preferred, layer, alternative);
                if (check(candidate) is null)
                {
                    Accepted = candidate;
                    Array.Clear(_rejected);
                    _rejected[layer] = new Rejection { Release = preferred[layer].Release, Reason = reason };
                    return;
                }
            }
        }

        _rejected[^1] = new Rejection { Release = preferred[^1].Release, Reason = reason };
    }

    // Values of one layer can become correct by those of another one, so all are tried until nothing changes.
    private void Improve()
    {
        while (Enumerable.Range(0, layers).Any(TryImprove))
        {
        }
    }

    // Whether the layer has changed to values that it prefers to those in use.
    private bool TryImprove(int layer)
    {
        if (_offered[layer] is not { } offered || Accepted is not { } accepted)
        {
            return false;
        }

        _rejected[layer] = null;
        foreach (var alternative in offered)
        {
            if (alternative.IsSameAs(accepted[layer]))
            {
                return false;
            }

            var candidate = With(accepted, layer, alternative);
            if (check(candidate) is not { } reason)
            {
                Accepted = candidate;
                return true;
            }

            _rejected[layer] ??= new Rejection { Release = alternative.Release, Reason = reason };
        }

        return false;
    }

    private static LayerValues[] With(IReadOnlyList<LayerValues> values, int layer, LayerValues replacement) =>
        [.. values.Select((value, i) => i == layer ? replacement : value)];
}
