/// <summary>Moves money, and returns the new balance of the payer. Only the bank can be overdrawn.</summary>
public sealed record Pay(string From, string To, long Amount, string Memo = "") : ICommand<Ledger, long>
{
    private const string Add =
        "INSERT INTO accounts (name, balance) VALUES ($1, $2) ON CONFLICT DO UPDATE SET balance = balance + $2";

    public long Apply(Ledger state, CommandContext context)
    {
        if (Amount is < 1 or > 1_000_000 || (From != "bank" && state.BalanceOf(From) < Amount))
        {
            throw new CommandException($"{From} cannot pay {Amount}.");
        }

        state.Run("INSERT INTO payments (position, payer, payee, amount, memo) VALUES ($1, $2, $3, $4, $5)",
            context.Position.Index, From, To, Amount, Memo);
        state.Run(Add, From, -Amount);
        state.Run(Add, To, Amount);
        return state.BalanceOf(From);
    }
}
