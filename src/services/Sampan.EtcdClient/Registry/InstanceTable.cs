namespace Sampan.Registry;

/// <summary>All instances of a service, also those whose record has disappeared. Not thread-safe.</summary>
internal sealed class InstanceTable
{
    // By name. With 10,000 instances, each selection would otherwise sort them again.
    private readonly List<KnownInstance> _known = [];
    private InstanceOverrides _overrides = new();

    // How many of them have failed. Usually none has, and then the time changes nothing.
    private int _failed;

    // Whether the table has the instances that existed before the program called the service.
    private bool _isComplete;

    /// <summary>Whether the service has no instance any more.</summary>
    public bool IsEmpty => _known.Count == 0;

    /// <summary>
    /// How long until the next of the failed instances is no longer used; null if none is left.
    /// </summary>
    public TimeSpan? NextChange(TimeSpan now) => _failed == 0 ? null : _known
        .Select(instance => instance.FailedSince + InstanceSelection.KeptFor - now)
        .Where(left => left > TimeSpan.Zero)
        .Min();

    /// <summary>Stores the new record of an instance. Null means that it was deleted.</summary>
    public void Update(string name, InstanceRecord? record, TimeSpan now)
    {
        var index = IndexOf(name);
        var before = index >= 0 ? _known[index] : null;
        if (record is not null)
        {
            // An instance whose record had disappeared was probably restarted.
            var run = before is { IsRegistered: true } ? before.Run : new InstanceRun(_isComplete ? now : null);
            Replace(index, before, new KnownInstance(name, record, run)
            {
                IsDisabled = _overrides.Disabled.Contains(name),
                Weight = _overrides.WeightOf(name, record),
                FailedSince = record.State == InstanceState.Unready ? before?.FailedSince ?? now : null,
            });
        }
        else if (before?.Record.State == InstanceState.Draining)
        {
            Replace(index, before, now: null);
        }
        else if (before is not null)
        {
            Replace(index, before, before with { IsRegistered = false, FailedSince = before.FailedSince ?? now });
        }
    }

    /// <summary>Applies what administrators have set.</summary>
    public void Override(InstanceOverrides overrides)
    {
        _overrides = overrides;
        for (var index = 0; index < _known.Count; index++)
        {
            var known = _known[index];
            var isDisabled = overrides.Disabled.Contains(known.Name);
            var weight = overrides.WeightOf(known.Name, known.Record);
            if (known.IsDisabled != isDisabled || known.Weight != weight)
            {
                _known[index] = known with { IsDisabled = isDisabled, Weight = weight };
            }
        }
    }

    /// <summary>Returns the instances that get requests, and forgets those that disappeared long ago.</summary>
    public List<KnownInstance> Select(string? zone, TimeSpan now)
    {
        _isComplete = true;
        if (_failed > 0)
        {
            _failed -= _known.RemoveAll(
                instance => !instance.IsRegistered && now - instance.FailedSince >= InstanceSelection.KeptFor);
        }

        return InstanceSelection.Select(_known, zone, now);
    }

    /// <summary>Returns the instances that a caller may use if the selected ones fail.</summary>
    public List<KnownInstance> Enabled(TimeSpan now) => InstanceSelection.Enabled(_known, now);

    /// <summary>Whether no instance may get requests, and at least one is disabled or has the weight 0.</summary>
    public bool IsDisabled(TimeSpan now) =>
        _known.Exists(instance => instance.IsDisabled || instance.Weight == 0) && Enabled(now).Count == 0;

    /// <summary>Whether the name of an endpoint, as in <c>http://_admin.cart</c>, is a port and not a zone.</summary>
    public bool IsPort(string name) =>
        !_known.Exists(instance => string.Equals(instance.Record.Zone, name, StringComparison.OrdinalIgnoreCase))
        && _known.Exists(instance => instance.Record.Ports?.ContainsKey(name) == true);

    /// <summary>Returns those of the usable instances that get the requests for a named zone.</summary>
    public List<KnownInstance> SelectInZone(List<KnownInstance> usable, string zone) =>
        InstanceSelection.SelectInZone(_known, usable, zone);

    // The index of an instance. If it is unknown, the result is negative: the complement of where it belongs.
    private int IndexOf(string name)
    {
        var (begin, end) = (0, _known.Count);
        while (begin < end)
        {
            var middle = (begin + end) / 2;
            var order = string.CompareOrdinal(_known[middle].Name, name);
            if (order == 0)
            {
                return middle;
            }

            (begin, end) = order < 0 ? (middle + 1, end) : (begin, middle);
        }

        return ~begin;
    }

    private void Replace(int index, KnownInstance? before, KnownInstance? now)
    {
        _failed += (now?.FailedSince is null ? 0 : 1) - (before?.FailedSince is null ? 0 : 1);
        if (now is null)
        {
            _known.RemoveAt(index);
        }
        else if (before is null)
        {
            _known.Insert(~index, now);
        }
        else
        {
            _known[index] = now;
        }
    }
}
