using System.ComponentModel.DataAnnotations;

namespace Sampan.Messages.Tests.Fixture;

internal sealed class Account
{
    [Key]
    public string Owner { get; set; } = string.Empty;

    public decimal Balance { get; set; }
}
