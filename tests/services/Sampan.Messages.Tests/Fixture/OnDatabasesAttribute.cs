using System.Reflection;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;
using Xunit.Sdk;

namespace Sampan.Messages.Tests.Fixture;

/// <summary>Runs a theory with each installed database and each way to use it.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class OnDatabasesAttribute(params object[] values) : DataAttribute, INeedsPrograms
{
    /// <summary>
    /// Words of which the name of an <see cref="Access"/> must have one, such as <c>Postgres MySql</c>.
    /// </summary>
    public string Only { get; set; } = "Connection Context";

    /// <inheritdoc/>
    public override string? Skip
    {
        get => Selected.All(access => AbsenceOf(access) is not null) ? AbsenceOf(Selected.First()) : null;
        set => throw new NotSupportedException();
    }

    private IEnumerable<Access> Selected => Enum.GetValues<Access>()
        .Where(access => Only.Split(' ').Any(word => $"{access}".Contains(word, StringComparison.Ordinal)));

    /// <summary>Returns why a database cannot be tested; null if it can.</summary>
    public static string? AbsenceOf(Access access) => access switch
    {
        >= Access.SqliteConnection => null,
        >= Access.MariaDbConnection => MySqlServer.AbsenceOf(isMariaDb: access < Access.MySqlConnection),
        Access.BouncerContext => PgBouncer.Absence,
        _ => PostgresServer.Absence,
    };

    /// <inheritdoc/>
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => Selected
        .Where(access => AbsenceOf(access) is null || Skip is not null)
        .Select(access => new object[] { access }.Concat(values).ToArray());

    /// <inheritdoc/>
    public bool NeedsPrograms(IReadOnlyList<object?> arguments) =>
        arguments is [Access and < Access.SqliteConnection, ..];
}
