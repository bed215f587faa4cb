using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Server.Http;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests randomly corrupted request bodies and HTTP requests.</summary>
public sealed class HttpFuzzTests
{
    private static readonly int BodyIterations = TestRun.ChooseCount(usual: 2_000, exhaustive: 20_000);
    private const int RequestIterations = 500;

    private static readonly string[] ValidBodies =
    [
        """{"start":10,"step":5,"keyRetentionMs":60000}""",
        """{"start":9223372036854775807}""",
        "{}",
    ];

    private static readonly string[] ValidTransactions =
    [
        """{"operations":[{"op":"create","path":"/a","base64":"AAEC","mode":"ephemeral"}],"lease":"1"}""",
        """{"operations":[{"op":"set","path":"/a","data":"b"},{"op":"check","path":"/a","expectVersion":1}]}""",
    ];

    private static readonly string[] ValidRawHttpRequests =
    [
        "POST /v1/sequences/fuzz/next?count=2&create=true HTTP/1.1\r\nHost: localhost\r\nIdempotency-Key: key-1\r\nContent-Length: 0\r\n\r\n",
        "POST /v1/sequences/fuzz/next HTTP/1.1\r\nHost: localhost\r\nOrdo-Session: 1\r\nOrdo-Request: 1\r\nOrdo-Lowest-Awaited: 1\r\nContent-Length: 0\r\n\r\n",
        "PUT /v1/sequences/fuzzed HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 21\r\n\r\n{\"start\":10,\"step\":5}",
        "POST /v1/topics/fuzz/messages?lines=true&create=true HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\nContent-Length: 7\r\n\r\none\ntwo",
        "GET /v1/topics/fuzz/messages?from=1&limit=2 HTTP/1.1\r\nHost: localhost\r\nLast-Event-ID: 1-1\r\n\r\n",
        "PUT /v1/topics/fuzz/consumers/c HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n{\"last\":1}",
        "GET /v1/topics/fuzz/consumers/c/messages?limit=2 HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "PUT /v1/topics/fuzz/checkpoint?offset=1 HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n\r\nall",
        "POST /v1/leases HTTP/1.1\r\nHost: localhost\r\nContent-Length: 17\r\n\r\n{\"ttlSeconds\":60}",
        "POST /v1/leases/1/keepalive HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n",
        "POST /v1/locks/fuzz?lease=1&limit=2&value=a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n",
        "GET /v1/locks/fuzz?tokens=1,2&wait=0s HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "POST /v1/tree/nodes/a%252Fb?sequential=true HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\na",
        "DELETE /v1/tree/nodes/a/%C3%BC?expectVersion=1 HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "GET /v1/tree/children/?after=a&limit=2 HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "GET /v1/tree/changes/a?after=1&recursive=true HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "GET /v1/sequences/fuzz/keys/key-1?read=local HTTP/1.1\r\nHost: localhost\r\n\r\n",
    ];

    [Fact]
    public void Mutated_body_is_parsed_or_rejected() =>
        AssertMutationsAreParsedOrRejected(ValidBodies, JsonBody<CreateSequenceBody>.Parse);

    [Fact]
    public void Mutated_transaction_is_parsed_or_rejected() =>
        AssertMutationsAreParsedOrRejected(ValidTransactions, json =>
            JsonBody<TreeTransactionBody>.Parse(json).Operations.Select(operation => operation.ToUpdate()).ToList()
        );

    [Fact]
    public async Task Mutated_requests_never_cause_a_500_or_break_the_server()
    {
        var seed = TestSeed.Get();
        var random = new Random(seed);
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        for (var i = 0; i < RequestIterations; i++)
        {
            var request = MutateRandomBytes(random, ValidRawHttpRequests[random.Next(ValidRawHttpRequests.Length)]);
            var response = await SendRawAndReadFirstChunkAsync(cluster.MemberConfigEntries[0].ApiPort, request);
            Assert.True(
                response.Length == 0
                    || (
                        response.StartsWith("HTTP/1.1 ", StringComparison.Ordinal)
                        && response[9] is '2' or '4' or '5'
                        && !response[9..].StartsWith("500", StringComparison.Ordinal)
                    ),
                $"Seed {seed}: {Encoding.Latin1.GetString(request)}\n{response}"
            );
        }

        Assert.Equal(
            HttpStatusCode.OK,
            (await cluster.CreateApiClient(1).PostAsync("/v1/sequences/after/next")).Status
        );
    }

    private static void AssertMutationsAreParsedOrRejected(string[] bodies, Func<ReadOnlySequence<byte>, object> parse)
    {
        var seed = TestSeed.Get();
        var random = new Random(seed);
        for (var i = 0; i < BodyIterations; i++)
        {
            var body = MutateRandomBytes(random, bodies[random.Next(bodies.Length)]);
            var failure = Record.Exception(() => parse(new ReadOnlySequence<byte>(body)));
            Assert.True(
                failure is null or BindingException { Error.Code: Client.OrdoErrorCode.Invalid },
                $"Seed {seed}: {Encoding.Latin1.GetString(body)}\n{failure}"
            );
        }
    }

    /// <summary>Changes, removes, duplicates or inserts random bytes, or removes a range of them.</summary>
    private static byte[] MutateRandomBytes(Random random, string text)
    {
        var bytes = Encoding.Latin1.GetBytes(text).ToList();
        for (
            var remainingMutations = random.Next(1, 5);
            remainingMutations > 0 && bytes.Count > 0;
            remainingMutations--
        )
        {
            var index = random.Next(bytes.Count);
            switch (random.Next(5))
            {
                case 0:
                    bytes[index] = (byte)random.Next(256);
                    break;
                case 1:
                    bytes.RemoveAt(index);
                    break;
                case 2:
                    bytes.Insert(index, bytes[index]);
                    break;
                case 3:
                    bytes.Insert(index, (byte)random.Next(256));
                    break;
                default:
                    bytes.RemoveRange(index, random.Next(bytes.Count - index));
                    break;
            }
        }

        return [.. bytes];
    }

    /// <summary>
    /// Sends the bytes and shuts down the sending side. Returns the first chunk of the response, or an empty string if
    /// the server closes the connection.
    /// </summary>
    private static async Task<string> SendRawAndReadFirstChunkAsync(int port, byte[] bytes)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        await socket.SendAsync(bytes, TestContext.Current.CancellationToken);
        socket.Shutdown(SocketShutdown.Send);
        var received = new byte[4096];
        try
        {
            return Encoding.Latin1.GetString(
                received,
                0,
                await socket.ReceiveAsync(received, TestContext.Current.CancellationToken)
            );
        }
        catch (SocketException)
        {
            return ""; // The server reset the connection.
        }
    }
}
