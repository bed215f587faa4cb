using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>The status, Ordo error code and response messages of a call.</summary>
internal sealed record GrpcCallResult(
    int StatusCode,
    string StatusDetail,
    string ErrorCode,
    IReadOnlyList<byte[]> ResponseMessages
);

/// <summary>Sends gRPC calls as raw HTTP/2 requests, to test the wire format without a client library.</summary>
internal sealed class RawGrpcClient(SingleMemberFixture member)
{
    private const int MessageHeaderSizeInBytes = 5;

    private readonly HttpClient _http = ((TestServer)member.Services.GetRequiredService<IServer>()).CreateClient();

    /// <summary>Calls a unary or streaming method, and sends all request messages at once.</summary>
    public async Task<GrpcCallResult> CallAsync(string path, params IMessage[] messages)
    {
        var body = new MemoryStream();
        foreach (var message in messages)
        {
            var header = new byte[MessageHeaderSizeInBytes];
            BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(1), message.CalculateSize());
            body.Write(header);
            message.WriteTo(body);
        }

        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Version = HttpVersion.Version20,
            Content = new ByteArrayContent(body.ToArray()),
        };
        request.Content.Headers.ContentType = new("application/grpc");
        request.Headers.TE.Add(new("trailers"));
        using var response = await _http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        var received = await response.Content.ReadAsByteArrayAsync();
        var trailers = response.TrailingHeaders.Contains("grpc-status") ? response.TrailingHeaders : response.Headers;
        var detail = trailers.TryGetValues("grpc-message", out var messageValues)
            ? Uri.UnescapeDataString(messageValues.Single())
            : "";
        var errorCode = trailers.TryGetValues("ordo-error-code", out var codes) ? codes.Single() : "";
        return new GrpcCallResult(
            int.Parse(trailers.GetValues("grpc-status").Single(), System.Globalization.CultureInfo.InvariantCulture),
            detail,
            errorCode,
            SplitLengthPrefixedMessages(received)
        );
    }

    private static List<byte[]> SplitLengthPrefixedMessages(ReadOnlySpan<byte> received)
    {
        var messages = new List<byte[]>();
        while (!received.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(received[1..]);
            messages.Add(received.Slice(MessageHeaderSizeInBytes, length).ToArray());
            received = received[(MessageHeaderSizeInBytes + length)..];
        }

        return messages;
    }
}
