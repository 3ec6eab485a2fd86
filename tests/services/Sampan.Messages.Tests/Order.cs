namespace Sampan.Messages.Tests;

internal sealed record Order(string Customer, int Number);
