using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Secrets;
using Sampan.TestSupport.Processes;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: a secret is standard JWE that only its readers can decrypt, and only in its place.</summary>
public sealed class SecretFormatTests
{
    private const string Plain = "pä55 \"wörd\" 密码\n🔑";

    private readonly string _stored = Encrypt(Plain);

    [Fact]
    public void Each_reader_decrypts_a_value_but_not_a_copy_of_it()
    {
        Assert.Equal(Plain, Decrypt(_stored));
        Assert.Equal(Plain, new SecretValue("orders", "DB:password", _stored).Decrypt(TestKey.Recovery.Private));
        Assert.Null(Jwe.Decrypt(_stored[4..], "sampan/config/1/orders/db:password", TestKey.Other.Private));
        foreach (var (document, name) in new[] { ("orders", "Greeting"), ("shared", "Db:Password") })
        {
            var there = SecretValue.Encrypt(document, name, "x", [TestKey.Orders.Reader]);
            var relabeled = _stored.Replace(PartOf(_stored, "aad"), PartOf(there, "aad"), StringComparison.Ordinal);
            Assert.Null(new SecretValue(document, name, _stored).Decrypt(TestKey.Orders.Private));
            Assert.Null(new SecretValue(document, name, relabeled).Decrypt(TestKey.Orders.Private));
        }
    }

    [Theory]
    [InlineData("protected")]
    [InlineData("encrypted_key")]
    [InlineData("aad")]
    [InlineData("iv")]
    [InlineData("ciphertext")]
    [InlineData("tag")]
    public void A_changed_or_truncated_value_is_refused(string name)
    {
        var part = PartOf(_stored, name);
        string[] changes =
        [
            $"\"{(part[0] == 'A' ? 'B' : 'A')}{part[1..]}\"", $"\"{part[..Math.Min(16, part.Length - 4)]}\"", "\"\"",
            "\"*\"", "\"\\ud800\"", "null", "1", "[]",
        ];
        Assert.All(
            changes, wrong => Assert.Null(Decrypt(_stored.Replace($"\"{part}\"", wrong, StringComparison.Ordinal))));
        Assert.Null(Decrypt(_stored[.._stored.IndexOf(part, StringComparison.Ordinal)]));
    }

    [Fact]
    public void The_size_of_a_value_and_the_number_of_readers_are_limited()
    {
        var largest = new string('ä', SecretLimits.ValueBytesMax / 2);
        Assert.Equal(largest, Decrypt(Encrypt(largest)));
        Assert.Throws<SecretException>(() => Encrypt(largest + "x"));
        var readers = Enumerable.Repeat(TestKey.Orders.Reader, 17).ToList();
        Assert.Equal(
            "There would be 17 readers; the limit is 16.",
            Assert.Throws<SecretException>(() => SecretReader.Validate(readers)).Message);
    }

    [Fact]
    public void Format_1_stays_readable()
    {
        var path = Path.Combine(AppContext.BaseDirectory, "Sampan.Configuration.Tests/stored-examples.txt");
        var lines = File.ReadLines(path).Where(line => !line.StartsWith('#')).ToList();
        var rsa = RSA.Create();
        rsa.ImportPkcs8PrivateKey(Convert.FromBase64String(lines[0]), out _);
        using var key = new PrivateKey(rsa);
        Assert.Equal(lines[1], new SecretReader("orders", rsa).ToJson());
        Assert.Equal("example", new SecretValue("orders", "Db:Password", lines[2]).Decrypt(key));
    }

    [JoseFact]
    public async Task The_package_jose_reads_our_values_and_we_read_its()
    {
        const string Script =
            """
            const jose = require(process.argv[1]), crypto = require('crypto');
            const [ours, ...pems] = JSON.parse(require('fs').readFileSync(0, 'utf8'));
            (async () => {
              const read = await Promise.all(
                pems.map(pem => jose.generalDecrypt(JSON.parse(ours.slice(4)), crypto.createPrivateKey(pem))));
              const [alg, enc, keys] = ['RSA-OAEP-256', 'A256GCM', pems.map(pem => crypto.createPublicKey(pem))];
              const begin = type => new type(read[0].plaintext)
                .setAdditionalAuthenticatedData(Buffer.from('sampan/config/1/orders/db:password'));
              const general = begin(jose.GeneralEncrypt).setProtectedHeader({ enc });
              keys.forEach((key, i) => general.addRecipient(key).setUnprotectedHeader({ alg, kid: `key ${i}` }));
              const flat = header => begin(jose.FlattenedEncrypt).setProtectedHeader(header).encrypt(keys[1]);
              const written = [general.encrypt(), flat({ alg, enc }), flat({ alg, enc: 'A128GCM' })];
              console.log(JSON.stringify([
                ...read.map(one => Buffer.from(one.plaintext).toString()),
                ...(await Promise.all(written)).map(one => `jwe:${JSON.stringify(one)}`)]));
            })();
            """;
        string[] input =
            [_stored, TestKey.Recovery.Rsa.ExportPkcs8PrivateKeyPem(), TestKey.Orders.Rsa.ExportPkcs8PrivateKeyPem()];
        var (code, output, error) = await ChildProcess.RunAsync(
            new ProcessStartInfo("node", ["-e", Script, JoseFactAttribute.Package]), JsonSerializer.Serialize(input));
        Assert.True(code == 0, error);
        var found = JsonSerializer.Deserialize<string[]>(output) ?? [];
        Assert.Equal([Plain, Plain], found[..2]);
        Assert.Equal([Plain, Plain, null], found[2..].Select(Decrypt));
        Assert.Equal(
            [true, true, false], found[2..].Select(value => new SecretValue("orders", "Db:Password", value).IsInPlace));
    }

    private static string Encrypt(string value) =>
        SecretValue.Encrypt("orders", "Db:Password", value, [TestKey.Orders.Reader, TestKey.Recovery.Reader]);

    private static string? Decrypt(string stored) =>
        new SecretValue("orders", "Db:Password", stored).Decrypt(TestKey.Orders.Private);

    private static string PartOf(string stored, string name)
    {
        var root = JsonNode.Parse(stored[SecretValue.Prefix.Length..]);
        return $"{root?[name] ?? root?["recipients"]?[0]?[name]}";
    }
}
