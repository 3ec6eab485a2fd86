/// <summary>Accounts and their payments, in a SQLite database that all instances have.</summary>
public sealed class Ledger() : SqliteState("ledger.db")
{
    public long BalanceOf(string name) => Run("SELECT balance FROM accounts WHERE name = $1", name) as long? ?? 0;

    protected override void CreateTables() => Run("""
        CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance INTEGER) WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS payments (position INTEGER PRIMARY KEY, payer, payee, amount, memo);
        """);
}
