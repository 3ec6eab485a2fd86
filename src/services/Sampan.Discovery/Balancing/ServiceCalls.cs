using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Registry;

namespace Sampan.Balancing;

/// <summary>
/// What this application has seen of the instances of a service. It outlasts the lists of instances, and all their
/// balancers share it. Only <see cref="Of"/> and the counters may be used without <see cref="Gate"/>.
/// </summary>
internal sealed class ServiceCalls(string service, TimeSpan warmUp, TimeProvider time, Prng random, ILogger logger)
{
    // The share of its normal load that a new instance gets first, because it must compile code and fill caches.
    private const double FirstShare = 0.1;

    // The calls of an instance are forgotten with its run, when no list contains it any more.
    private readonly ConditionalWeakTable<InstanceRun, List<InstanceCalls>> _byRun = [];
    private long _ejections;

    /// <summary>Guards this object, its balancers, the random numbers and the calls of all instances.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The name of the service.</summary>
    public string Service => service;

    /// <summary>The time.</summary>
    public TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>The random numbers.</summary>
    public Prng Random => random;

    /// <summary>Increases whenever the rank of an instance changes.</summary>
    public long Version { get; private set; }

    /// <summary>How often an instance was ejected.</summary>
    public long Ejections
    {
        get
        {
            lock (Gate)
            {
                return _ejections;
            }
        }
    }

    /// <summary>Counts the instances that have no ejected address.</summary>
    public int CountUsable(IEnumerable<KnownInstance> instances)
    {
        lock (Gate)
        {
            return instances.Count(
                instance => !_byRun.TryGetValue(instance.Run, out var all) || !all.Exists(calls => calls.IsEjected));
        }
    }

    /// <summary>Returns the calls of this application to an address of an instance.</summary>
    public InstanceCalls Of(KnownInstance instance, Uri address)
    {
        lock (Gate)
        {
            var all = _byRun.GetOrCreateValue(instance.Run);
            foreach (var calls in all)
            {
                if (calls.Address == address)
                {
                    return calls;
                }
            }

            return Add(all, instance, address);
        }
    }

    /// <summary>Returns the part of its weight that an instance has reached since its start.</summary>
    public double WarmthOf(InstanceCalls instance, TimeSpan now) =>
        now - instance.AddedAt is { } age && age < warmUp ? FirstShare + ((1 - FirstShare) * (age / warmUp)) : 1;

    /// <summary>Avoids an instance, or continues to avoid it after its trial call has begun.</summary>
    public void Eject(InstanceCalls instance, Ejection cause, TimeSpan now)
    {
        var isNew = !instance.IsEjected;
        instance.Eject(cause, now);
        Version++;
        if (isNew)
        {
            _ejections++;

            // A long call at a quiet time looks like silence too.
            var level = cause == Ejection.Silent ? LogLevel.Information : LogLevel.Warning;
            Log.Ejected(logger, level, service, instance.Address.Authority, cause);
        }
    }

    /// <summary>Uses an ejected instance again.</summary>
    public void Readmit(InstanceCalls instance, TimeSpan now)
    {
        instance.Readmit(now);
        Version++;
        Log.Readmitted(logger, service, instance.Address.Authority);
    }

    // A record can change its addresses, and the former ones must not accumulate.
    private static InstanceCalls Add(List<InstanceCalls> all, KnownInstance instance, Uri address)
    {
        all.RemoveAll(calls => !instance.Record.Uris.ContainsValue(calls.Address)
            && instance.Record.Ports?.ContainsValue(calls.Address) != true);
        all.Add(new InstanceCalls(address, instance.Run.StartedAt));
        return all[^1];
    }
}
