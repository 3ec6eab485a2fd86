using System.Text;
using Sampan.Etcd.Users;

namespace Sampan.Etcd.Tests.Users;

/// <summary>Purpose: passwords stay valid, wherever their hash was made.</summary>
public sealed class PasswordHashTests
{
    [Theory]
    [InlineData("secret")]
    [InlineData("pässwörd")]
    [InlineData("")]
    public void A_password_has_a_hash_that_etcd_accepts(string password)
    {
        var hash = PasswordHash.Of(password);
        Assert.Matches(@"^\$2a\$10\$.{53}$", hash);
        Assert.True(Matches(password, hash));
        Assert.False(Matches(password + "x", hash));
    }

    /// <summary>bcrypt would accept every password with the same first 72 bytes.</summary>
    [Theory]
    [InlineData(71, "$2a$")]
    [InlineData(72, "$2a$")]
    [InlineData(73, "pbkdf2-sha512$")]
    [InlineData(500, "pbkdf2-sha512$")]
    [Trait("Level", "Slow")]
    public void All_of_a_long_password_counts(int length, string start)
    {
        var password = new string('a', length);
        var hash = PasswordHash.Of(password);
        Assert.StartsWith(start, hash, StringComparison.Ordinal);
        Assert.True(Matches(password, hash));
        Assert.False(Matches(password[1..], hash));
        Assert.False(Matches(password[1..] + "b", hash));
    }

    /// <summary>The first one is a hash of other programs, the second one that of earlier versions.</summary>
    [Theory]
    [InlineData("$2a$06$If6bvum7DFjUnE9p2uDeDu0YHzrHM6tf.iqN8.yx.jNN1ILEf7h0i", true)]
    [InlineData(
        "pbkdf2-sha512$1000$AAECAwQFBgcICQoLDA0ODw==$"
        + "TenlMdD6MIq6dQqFT3gZgsU74ypdrYvBK4bqFOzz5vKmPMfG5PcZAh61BM/Kdws15Dg7F/jKzrGuK/D+2y6e6g==", true)]
    [InlineData("$2a$06$If6bvum7DFjUnE9p2uDeDu0YHzrHM6tf.iqN8.yx.jNN1ILEf7h0j", false)]
    [InlineData("$2a$06$short", false)]
    [InlineData("$2a$06$If6bvum7DFjUnE9p2uDeDu\0\u00e4\uffffYHzrHM6tf.iqN8.yx.jNN1ILEf7h", false)]
    [InlineData("$2a$06$\0f6bvum7DF\u00e4UnE9p2\uffffDeDu0YHzrHM6tf.iqN8.yx.jNN1ILEf7h0i", false)]
    [InlineData("$9z$xx$If6bvum7DFjUnE9p2uDeDu0YHzrHM6tf.iqN8.yx.jNN1ILEf7h0i", false)]
    [InlineData("something else", false)]
    public void Other_hashes_are_understood(string hash, bool isExpected) =>
        Assert.Equal(isExpected, Matches("abc", hash));

    private static bool Matches(string password, string hash) =>
        PasswordHash.Matches(password, Encoding.UTF8.GetBytes(hash));
}
