using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.Operations.Documents;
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
        var (state, _) = await document.Reader.ReadStateAsync(document.Cancellation);
        if (state.Rollout is null
            && await RollbackPlan.ReadAsync(document.Reader, state, document.Cancellation) is { Risk: { } risk })
        {
            await ConfirmAsync(risk, document.Error, document.Cancellation);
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
