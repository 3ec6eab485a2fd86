using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.Secrets;
using Sampan.Server;

namespace Sampan.Cli.Config;

/// <summary>
/// Warns before a command can expose a secret. In a terminal, the user must also confirm. A script cannot answer, so it
/// continues. A refusal is a <see cref="SecretException"/>.
/// </summary>
internal static class SecretRisks
{
    /// <summary>Asks before something is encrypted for restored readers that are not checked yet.</summary>
    public static async Task ConfirmReadersAsync(EtcdConnection cluster, TextWriter error, CancellationToken stop)
    {
        try
        {
            var found = await cluster.ReadAsync(EtcdRange.Key(MemberRestore.ReadersKey), stop);
            if (found.Find(MemberRestore.ReadersKey) is { } alarm)
            {
                await ConfirmAsync(alarm.Text, error, stop);
            }
        }
        catch (EtcdException refusal) when (refusal.Code == StatusCode.PermissionDenied)
        {
            // The command needs no permission for alarms. Their receivers have the same text.
        }
    }

    /// <summary>Asks before a rollback replaces secrets. Only the user knows why they were changed.</summary>
    public static async Task ConfirmRollbackAsync(ConfigDocument document)
    {
        var (reader, stop) = (document.Reader, document.Cancellation);
        var (state, _) = await reader.ReadStateAsync(stop);
        if (state.Rollout is not null)
        {
            return;
        }

        var main = await reader.ReadReleaseAsync(state.Release, stop);
        var earlier = await reader.ReadReleaseAsync(main.Base, stop);
        var revived = SecretValue.AllOf(document.Name, earlier.Values.Except(main.Values))
            .Concat(SecretValue.AllOf(document.Name, main.Values.Except(earlier.Values)))
            .Select(secret => secret.Name).Where(earlier.Values.ContainsKey).Distinct(StringComparer.Ordinal).ToList();

        // Without the key, a new value cannot be told from the same value for other readers.
        if (revived.Count > 0)
        {
            await ConfirmAsync(
                $"The rollback returns {string.Join(", ", revived)} to release {main.Base}. If you have changed a "
                + "secret because it was exposed, the exposed value becomes active again.",
                document.Error,
                stop);
        }
    }

    private static async Task ConfirmAsync(string risk, TextWriter error, CancellationToken stop)
    {
        await Running.WriteLineAsync(error, $"{Running.Prefix}warning: {PlainText.Line(risk)}");
        if (!await Confirmation.AskAsync("Continue?", error, stop))
        {
            throw new SecretException(Confirmation.Declined);
        }
    }
}
