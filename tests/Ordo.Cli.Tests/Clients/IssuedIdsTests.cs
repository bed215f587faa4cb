using Ordo.Cli.Clients;
using Ordo.Client;

namespace Ordo.Cli.Tests.Clients;

/// <summary>Tests the text and JSON output of issued IDs.</summary>
public sealed class IssuedIdsTests
{
    [Fact]
    public void Text_output_has_one_id_per_line()
    {
        Assert.Equal("7", new IssuedIds("a", new IdRange(7, 7), null).ToText());
        Assert.Equal("100\n110\n120", new IssuedIds("a", new IdRange(100, 120, 10), null).ToText());
    }

    [Fact]
    public void Json_output_matches_the_HTTP_API_and_adds_the_idempotency_key()
    {
        var expiresAt = new DateTimeOffset(2026, 11, 22, 10, 20, 30, 45, TimeSpan.Zero);
        Assert.Equal(
            """{"name":"a","first":7,"last":9,"keyExpires":"2026-11-22T10:20:30.045Z","key":"k"}""",
            new IssuedIds("a", new IdRange(7, 9) { KeyExpiresAt = expiresAt }, "k").ToJson()
        );
        Assert.Equal(
            """{"name":"a","first":7,"last":7,"latencyMs":1}""",
            new IssuedIds("a", new IdRange(7, 7), null).ToJson(json => json.WriteNumber("latencyMs", 1))
        );
    }
}
