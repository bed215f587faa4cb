using System.Text;
using Ordo.Cli.Api;

namespace Ordo.Cli.Tests.Api;

/// <summary>Answers, in whatever pieces they arrive.</summary>
public sealed class HttpResponseParserTests
{
    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", 200, "hello")]
    [InlineData("HTTP/1.1 200 OK\r\ncontent-length:5\r\nX: y\r\n\r\nhello and more", 200, "hello")]
    [InlineData(
        "HTTP/1.1 503 Service Unavailable\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nhel\r\n2\r\nlo\r\n0\r\n\r\n",
        503,
        "hello"
    )]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nA\r\n0123456789\r\n0\r\n\r\n", 200, "0123456789")]
    [InlineData("HTTP/1.1 204 No Content\r\n\r\n", 204, "")]
    [InlineData("HTTP/1.0 200 OK\r\n\r\nup to the end", 200, "up to the end")]
    public void Parses_a_response_regardless_of_read_size(string text, int status, string body)
    {
        for (var readSize = 1; readSize <= text.Length; readSize++)
        {
            var response = HttpResponseParser.Read(new ShortReadStream(text, readSize));
            Assert.Equal((status, body), (response.StatusCode, Encoding.ASCII.GetString(response.Body.Span)));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.1 200 OK\r\n")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhell")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: -5\r\n\r\nhello")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhel")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nx\r\nhello\r\n0\r\n\r\n")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nFFFFFFFF\r\nhello\r\n0\r\n\r\n")]
    [InlineData("SSH-2.0-OpenSSH_9.2\r\n\r\n")]
    [InlineData("HTTP/1.1 abc\r\n\r\n")]
    public void Truncated_or_malformed_response_throws(string text) =>
        Assert.Throws<IOException>(() => HttpResponseParser.Read(new ShortReadStream(text, text.Length + 1)));

    /// <summary>A stream that gives a few bytes at a time.</summary>
    private sealed class ShortReadStream(string text, int readSize) : MemoryStream(Encoding.ASCII.GetBytes(text))
    {
        public override int Read(Span<byte> buffer) => base.Read(buffer[..Math.Min(buffer.Length, readSize)]);
    }
}
