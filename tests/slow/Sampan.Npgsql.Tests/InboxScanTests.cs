using Sampan.Npgsql.Tests.Fixture;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: after a restore, an operator finds the sagas that began after the backup.</summary>
[Collection(Site.Name)]
public sealed class InboxScanTests(Site site)
{
    [PostgresFact]
    public async Task Only_later_sagas_that_the_cluster_does_not_know_are_listed()
    {
        var backup = new DateTimeOffset(2030, 1, 2, 3, 0, 0, TimeSpan.Zero);
        var (earlier, lost, known, message) = (At(-5), At(5), At(6), At(7));
        var map = await site.CreateMapAsync();
        await site.A.SqlAsync(
            map.Database,
            $"""
            CREATE TABLE sampan_inbox (saga text, step text, state text, time timestamptz);
            CREATE SCHEMA "Bolt"; CREATE TABLE "Bolt".sampan_inbox (LIKE sampan_inbox);
            INSERT INTO "Bolt".sampan_inbox VALUES ('{lost}', 'stock.0', 'refused', '2030-01-02 03:05:01Z');
            INSERT INTO sampan_inbox SELECT *, 'done', '2030-01-02 03:05Z' FROM (VALUES ('{earlier}', 'pay'),
                ('{lost}', 'pay'), ('{lost}', 'pay/result'), ('{known}', 'pay'), ('{message}', 'orders.shop')) one
            """);
        var ended = $$"""{"uuid":"{{known}}","state":"Succeeded","input":"f1","at":"2030-01-02T03:07Z"}""";
        await site.Cluster.WriteAsync(new EtcdTransaction().Put("/scan/sagas/pay/ended/1", ended, 0), default);

        var run = await site.SampanAsync(
            "sagas", "scan-inboxes", "--since=2030-01-02 03:00:00Z", "--root=/scan",
            $"{site.A.ConnectionString};Database={map.Database}");

        Assert.Equal(
            $"2030-01-02 03:05:00Z  {lost}  pay done in {map.Database}, stock.0 refused in {map.Database}.Bolt\n"
            + "Sagas that the cluster does not know: 1.\n",
            run.Output);

        Guid At(int minutes) => Guid.CreateVersion7(backup.AddMinutes(minutes));
    }
}
