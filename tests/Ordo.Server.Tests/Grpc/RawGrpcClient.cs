using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>How a call ended, with its word, and the messages that came.</summary>
internal sealed record GrpcCallResult(
    int StatusCode,
    string StatusDetail,
    string OrdoReasonTrailer,
    IReadOnlyList<byte[]> ResponseMessages
);

/// <summary>
/// Calls methods of a member as bytes: what the face understands is the wire, whatever our own client sends.
/// </summary>
internal sealed class RawGrpcClient(SingleMemberFixture member)
{
    private const int MessageHeaderSizeInBytes = 5;

    private readonly HttpClient _http = ((TestServer)member.Services.GetRequiredService<IServer>()).CreateClient();

    /// <summary>A call that must end well, with its one message.</summary>
    public async Task<T> CallUnaryAsync<T>(string path, IMessage request)
        where T : IMessage<T>, new()
    {
        var result = await CallAsync(path, request);
        Assert.Equal((0, ""), (result.StatusCode, result.StatusDetail));
        var reply = new T();
        reply.MergeFrom(Assert.Single(result.ResponseMessages));
        return reply;
    }

    /// <summary>A call of any kind whose messages are all known before.</summary>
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
        var reason = trailers.TryGetValues("ordo-reason", out var reasonValues) ? reasonValues.Single() : "";
        return new GrpcCallResult(
            int.Parse(trailers.GetValues("grpc-status").Single(), System.Globalization.CultureInfo.InvariantCulture),
            detail,
            reason,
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
