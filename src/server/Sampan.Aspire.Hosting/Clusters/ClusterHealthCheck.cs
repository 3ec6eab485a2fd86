using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting.Clusters;

/// <summary>
/// Healthy if a member answers that the cluster accepts writes: it has a leader, a majority and free space. The
/// first such check also creates the topics.
/// </summary>
internal sealed class ClusterHealthCheck(SampanResource cluster, IHttpClientFactory clients) : IHealthCheck
{
    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        using var client = clients.CreateClient(context.Registration.Name);
        var answers = await Task.WhenAll(cluster.Members.Select(member => AskAsync(client, member, cancellationToken)))
            .ConfigureAwait(false);
        var problem = Array.IndexOf(answers, null) is >= 0 and var healthy
            ? await cluster.Topics.CreateAsync(cluster.Members[healthy].KafkaEndpoint.Port, cancellationToken)
                .ConfigureAwait(false)
            : string.Join("; ", answers);
        return problem is null ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(problem);
    }

    // Returns null, or why the member does not accept writes.
    private static async Task<string?> AskAsync(
        HttpClient client, SampanMemberResource member, CancellationToken cancellation)
    {
        try
        {
            using var answer = await client.GetAsync(new Uri($"{member.ClientEndpoint.Url}/health"), cancellation)
                .ConfigureAwait(false);
            return answer.IsSuccessStatusCode
                ? null
                : $"{member.Name}: {await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false)}";
        }
        catch (HttpRequestException exception)
        {
            return $"{member.Name}: {exception.Message}";
        }
    }
}
