using System.Diagnostics;
using Grpc.Core;
using Sampan.Wire;

namespace Sampan.Calls;

/// <summary>An address at which a store, or a load balancer in front of stores, serves its groups.</summary>
internal sealed class StoreEndpoint(string address, Groups.GroupsClient client, Metadata? headers = null)
{
    /// <summary>The address, for messages.</summary>
    public string Address { get; } = address;

    /// <summary>Sends calls there.</summary>
    public Groups.GroupsClient Client { get; } = client;

    /// <summary>The options of a call. The store continues the caller's trace.</summary>
    /// <param name="limit">When the caller gives up, or infinite. An overloaded member refuses a write earlier.</param>
    /// <param name="ended">Cancels the call.</param>
    public CallOptions OptionsFor(TimeSpan limit, CancellationToken ended)
    {
        Metadata all = [.. headers ?? []];
        if (limit > TimeSpan.Zero)
        {
            all.Add("sampan-timeout", FormattableString.Invariant($"{(long)limit.TotalMilliseconds}m"));
        }

        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } span && all.Get("traceparent") is null)
        {
            DistributedContextPropagator.Current.Inject(
                span, all, static (carrier, name, value) => (carrier as Metadata)?.Add(name, value));
        }

        return new(all, cancellationToken: ended);
    }

    /// <summary>When it last answered that it has no method for runs; 0 if it never has.</summary>
    public long LackedRunsAt { get; set; }

    /// <summary>Whether a member has named it. It is used only while no given address works.</summary>
    public bool IsLearned { get; init; }
}
