using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>What belongs to a database but is not in its dump: encoding, locale, owner, privileges, settings.</summary>
internal static class DatabaseProperties
{
    // The names of the columns depend on the version.
    private const string Locale =
        """
        SELECT concat_ws(' ', format('OWNER %I ENCODING %L LC_COLLATE %L LC_CTYPE %L',
                pg_get_userbyid(datdba), pg_encoding_to_char(encoding), datcollate, datctype),
            CASE j->>'datlocprovider'
                WHEN 'i' THEN format('LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(j->>'datlocale', j->>'daticulocale'))
                WHEN 'b' THEN format('LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', j->>'datlocale')
                WHEN 'c' THEN @libc END,
            'ICU_RULES ' || quote_literal(j->>'daticurules'))
        FROM pg_database d, to_jsonb(d) j WHERE datname = @source
        """;

    private const string Privileges =
        """
        SELECT format('ALTER DATABASE %I OWNER TO %I; ALTER DATABASE %1$I CONNECTION LIMIT %3$s; '
                'COMMENT ON DATABASE %1$I IS %4$L',
            @copy, pg_get_userbyid(datdba), datconnlimit, shobj_description(oid, 'pg_database'))
        FROM pg_database WHERE datname = @source;
        SELECT format('GRANT %s ON DATABASE %I TO %s %s', privilege_type, @copy,
            CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,
            CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
        FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba))) WHERE datname = @source;
        """;

    // The items of search_path are quoted in the value. FROM CURRENT keeps them as they are.
    private const string Settings =
        """
        SELECT format('ALTER DATABASE %I RESET ALL', @copy);
        SELECT CASE WHEN name IN ('search_path', 'temp_tablespaces') OR name LIKE '%\_preload\_libraries'
            THEN format('SELECT pg_catalog.set_config(%L, %L, false); %s SET %1$I FROM CURRENT; '
                'SET search_path = pg_catalog', name, value, target)
            ELSE format('%s SET %I = %L', target, name, value) END
        FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting,
            LATERAL (SELECT split_part(setting, '=', 1), substr(setting, strpos(setting, '=') + 1),
                CASE setrole WHEN 0 THEN format('ALTER DATABASE %I', @copy)
                    ELSE format('ALTER ROLE %s IN DATABASE %I', setrole::regrole, @copy) END) s(name, value, target)
        WHERE datname = @source
        """;

    // These would disturb the copying.
    private const string AreHarmless =
        " AND name NOT IN ('role', 'default_transaction_read_only') AND name NOT LIKE '%timeout'";

    /// <summary>
    /// Creates an empty copy, to which only its owner can connect. It has the settings already, because views, indexes
    /// and generated columns can depend on the time zone.
    /// </summary>
    public static async Task CreateAsync(MapServers servers, ShardDatabase source, ShardDatabase copy)
    {
        var target = servers[copy.Server];
        var query = Locale.Replace(
            "@libc", target.Version >= 15 ? "'LOCALE_PROVIDER libc'" : "NULL", StringComparison.Ordinal);
        var locale = await servers[source.Server].Session.GetAsync(Fill(query, source, copy)).ConfigureAwait(false);
        await target.Session.RunAsync($"CREATE DATABASE {DbSession.Name(copy.Name)} TEMPLATE template0 {locale}")
            .ConfigureAwait(false);
        await target.Session.RunAsync($"REVOKE ALL ON DATABASE {DbSession.Name(copy.Name)} FROM PUBLIC")
            .ConfigureAwait(false);
        await ApplyAsync(servers, Settings + AreHarmless, source, copy).ConfigureAwait(false);
    }

    /// <summary>Gives the copy the owner, privileges and settings that the source has now.</summary>
    public static Task CopyAsync(MapServers servers, ShardDatabase source, ShardDatabase copy) =>
        ApplyAsync(servers, Privileges + Settings, source, copy);

    private static async Task ApplyAsync(MapServers servers, string query, ShardDatabase source, ShardDatabase copy)
    {
        var statements = await servers[source.Server].Session.ListAsync(Fill(query, source, copy))
            .ConfigureAwait(false);
        try
        {
            await servers[copy.Server].Session.RunAsync(string.Join(";\n", statements)).ConfigureAwait(false);
        }
        catch (ShardsException exception)
        {
            throw new ShardsException(
                $"The settings and privileges of {source.OpenName} cannot be copied. {exception.Message} If the role "
                + "lacks a privilege, name another role with --connection.");
        }
    }

    // A name can contain the text of a placeholder, so no inserted text is searched again.
    private static string Fill(string sql, ShardDatabase source, ShardDatabase copy) => string.Join(
        DbSession.Text(source.Name),
        sql.Split("@source")
            .Select(part => part.Replace("@copy", DbSession.Text(copy.Name), StringComparison.Ordinal)));
}
