public sealed record Period(string Member, int Number);
