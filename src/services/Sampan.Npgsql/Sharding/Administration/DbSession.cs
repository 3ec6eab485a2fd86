using System.Text;
using Npgsql;

namespace Sampan.Sharding.Administration;

/// <summary>
/// A connection of a command to one database. It never connects again. Each failure is a <see cref="ShardsException"/>
/// that names the server.
/// </summary>
internal sealed class DbSession : IAsyncDisposable
{
    // Settings of the role or the database must not end, redirect or weaken the statements of a command. The server
    // ends the session, and with it the locks, if the computer of the command fails.
    private const string Settings =
        """
        SET statement_timeout = 0; SET lock_timeout = 0; SET default_transaction_read_only = off;
        SET search_path = pg_catalog; SET standard_conforming_strings = on; SET synchronous_commit = local;
        SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3;
        SELECT set_config(name, '0', false) FROM pg_settings
        WHERE name IN ('idle_session_timeout', 'transaction_timeout')
        """;

    // PostgreSQL logs statements and their parameters, but never the data of COPY, nor statements that a function runs.
    // The context of an error would quote such a statement, so the function raises the error again without it.
    private const string RunCopied =
        """
        DO $$ DECLARE hint text; BEGIN
            EXECUTE (SELECT convert_from(decode(hex, 'hex'), 'UTF8') FROM pg_temp.sampan_statement);
        EXCEPTION WHEN OTHERS OR query_canceled THEN
            GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
            RAISE USING MESSAGE = SQLERRM, ERRCODE = SQLSTATE, HINT = hint;
        END $$
        """;

    // Extensions can record the statements of functions, and a fatal error has its context. These need a superuser.
    private const string RecordNothing =
        """
        SELECT set_config(name, value, true) FROM pg_settings JOIN (VALUES ('log_error_verbosity', 'terse'),
            ('pg_stat_statements.track', 'none'), ('pgaudit.log', 'none')) wanted(name, value) USING (name)
        WHERE current_setting('is_superuser') = 'on'
        """;

    private const int KeepAliveSeconds = 10;

    private readonly NpgsqlDataSource _source;
    private readonly string _server;
    private readonly CancellationToken _cancellation;

    private DbSession(
        NpgsqlDataSource source, NpgsqlConnection connection, string server, CancellationToken cancellation)
        => (_source, Connection, _server, _cancellation) = (source, connection, server, cancellation);

    /// <summary>The connection.</summary>
    public NpgsqlConnection Connection { get; }

    /// <summary>Connects to the primary, or to the only host of the settings.</summary>
    public static async Task<DbSession> OpenAsync(
        string server,
        NpgsqlConnectionStringBuilder settings,
        Func<string, NpgsqlDataSource>? createSource,
        CancellationToken cancellation)
    {
        (settings.Pooling, settings.CommandTimeout, settings.ApplicationName) = (true, 0, "sampan shards");

        // Unix sockets refuse this option.
        var hosts = (settings.Host ?? string.Empty).Split(',', StringSplitOptions.TrimEntries);
        if (!hosts.Any(host => Path.IsPathRooted(host) || host.StartsWith('@')))
        {
            (settings.TcpKeepAlive, settings.TcpKeepAliveTime) = (true, KeepAliveSeconds);
        }

        settings.Remove("Target Session Attributes");
        settings.Enlist = false;
        var source = createSource?.Invoke(settings.ConnectionString)
            ?? new NpgsqlSlimDataSourceBuilder(settings.ConnectionString).EnableTransportSecurity()
                .ConfigureTypeLoading(types => types.EnableTypeLoading(enable: false)).Build();
        var session = new DbSession(
            source,
            ((source as NpgsqlMultiHostDataSource)?.WithTargetSession(TargetSessionAttributes.Primary) ?? source)
                .CreateConnection(),
            server,
            cancellation);
        try
        {
            await session.ConnectAsync(isCommand: createSource is null).ConfigureAwait(false);
            await session.RunAsync(Settings).ConfigureAwait(false);
            return session;
        }
        catch
        {
            await session.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Quotes the name of a database object.</summary>
    public static string Name(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Quotes a text.</summary>
    public static string Text(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Runs statements. Returns the first column of all their rows, which must be text.</summary>
    public async Task<List<string>> ListAsync(string sql)
    {
        var found = new List<string>();
        await ExecuteAsync(sql, reader => found.Add(reader.GetString(0))).ConfigureAwait(false);
        return found;
    }

    /// <summary>Returns the text of a query with one row; empty if there is none.</summary>
    public async Task<string> GetAsync(string sql) =>
        (await ListAsync(sql).ConfigureAwait(false)).FirstOrDefault() ?? string.Empty;

    /// <summary>Evaluates a condition.</summary>
    public async Task<bool> HoldsAsync(string condition) =>
        await GetAsync($"SELECT 'yes' WHERE {condition}").ConfigureAwait(false) is "yes";

    /// <summary>Runs statements.</summary>
    public Task RunAsync(string sql) => ExecuteAsync(sql, _ => { });

    /// <summary>Runs a statement that contains a password, so that the server does not log it.</summary>
    public async Task RunSecretAsync(string sql)
    {
        await RunAsync(
            "CREATE TEMPORARY TABLE IF NOT EXISTS sampan_statement (hex text); TRUNCATE pg_temp.sampan_statement")
            .ConfigureAwait(false);
        try
        {
            var writer = await Connection
                .BeginTextImportAsync("COPY pg_temp.sampan_statement FROM STDIN", _cancellation).ConfigureAwait(false);
            await using var closing = writer.ConfigureAwait(false);
            await writer.WriteAsync(Convert.ToHexString(Encoding.UTF8.GetBytes(sql)).AsMemory(), _cancellation)
                .ConfigureAwait(false);
        }
        catch (NpgsqlException exception)
        {
            throw Failure(exception);
        }

        await RunAsync($"{RecordNothing}; {RunCopied}; DROP TABLE pg_temp.sampan_statement").ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Connection.DisposeAsync().ConfigureAwait(false);
        await _source.DisposeAsync().ConfigureAwait(false);
    }

    private async Task ConnectAsync(bool isCommand)
    {
        try
        {
            await Connection.OpenAsync(_cancellation).ConfigureAwait(false);
        }
        catch (NpgsqlException exception) when (isCommand && (exception.SqlState is ['2', '8', ..]
            || exception.Message.StartsWith("No password", StringComparison.Ordinal)))
        {
            throw new ShardsException(
                $"{Failure(exception).Message} --connection Username=NAME names the role, and PGPASSWORD or ~/.pgpass "
                + "has its password.");
        }
        catch (NpgsqlException exception)
        {
            throw Failure(exception);
        }
        catch (System.Net.Sockets.SocketException exception)
        {
            throw new ShardsException($"Server {_server}: {exception.Message.TrimEnd('.')}.");
        }
    }

    private async Task ExecuteAsync(string sql, Action<NpgsqlDataReader> read)
    {
        if (Connection.State != System.Data.ConnectionState.Open)
        {
            throw new ShardsException($"Server {_server}: the connection is lost.");
        }

        try
        {
#pragma warning disable CA2100 // Statements that define objects have no parameters. Callers use Name and Text.
            using var command = new NpgsqlCommand(sql.Length > 0 ? sql : ";", Connection);
#pragma warning restore CA2100
            var reader = await command.ExecuteReaderAsync(_cancellation).ConfigureAwait(false);
            await using var closing = reader.ConfigureAwait(false);
            do
            {
                while (await reader.ReadAsync(_cancellation).ConfigureAwait(false))
                {
                    read(reader);
                }
            }
            while (await reader.NextResultAsync(_cancellation).ConfigureAwait(false));
        }
        catch (NpgsqlException exception)
        {
            throw Failure(exception);
        }
    }

    private ShardsException Failure(NpgsqlException exception)
    {
        var reason = exception is PostgresException refusal
            ? $"{refusal.MessageText}. {refusal.Hint}"
            : exception.InnerException is null ? exception.Message
            : $"{exception.Message.TrimEnd('.')} ({exception.GetBaseException().Message.TrimEnd('.')})";
        return new ShardsException($"Server {_server}: {reason.ReplaceLineEndings(" ").TrimEnd('.', ' ')}.");
    }
}
