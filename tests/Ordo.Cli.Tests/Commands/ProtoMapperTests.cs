using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.Server.Json;

namespace Ordo.Cli.Tests.Commands;

public sealed class ProtoMapperTests
{
    [Theory]
    [InlineData(false, """{"name":"a","first":7,"last":9}""")]
    [InlineData(
        true,
        """{"name":"a","first":7,"last":9,"keyRetentionEndsAt":"2026-11-22T10:20:30.045Z","replayed":false}"""
    )]
    public void Issued_IDs_have_the_JSON_of_the_HTTP_API(bool hasKey, string expected)
    {
        var ids = new IdRange(7, 9)
        {
            KeyRetentionEndsAt = new DateTimeOffset(2026, 11, 22, 10, 20, 30, 45, TimeSpan.Zero),
        };

        Assert.Equal(expected, ApiJsonWriter.Format(ids.ToProto("a", hasKey)));
    }
}
