public sealed record Payout(string Hotel, int Amount);
