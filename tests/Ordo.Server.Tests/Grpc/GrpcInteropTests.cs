using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Features;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// Tests the status codes, error codes, deadlines and limits of the gRPC API with Python and Node.js clients.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class GrpcInteropTests(GrpcInteropTests.InteropClientsFixture clients)
    : IClassFixture<GrpcInteropTests.InteropClientsFixture>
{
    private const string SequenceServicePath = "ordo.v1.SequenceService/";

    public static TheoryData<string> ClientLanguages => ["python", "node"];

    [Theory]
    [MemberData(nameof(ClientLanguages))]
    public async Task Ids_are_consecutive_and_a_retry_with_the_same_key_replays_them(string language)
    {
        var name = $"{language}:ids";
        Assert.Equal((0, "", "", "1"), GetStatusAndFirstId(await CallNextRpcAsync(language, new { name })));
        Assert.Equal(
            (0, "", "", "2"),
            GetStatusAndFirstId(
                await CallNextRpcAsync(
                    language,
                    new
                    {
                        name,
                        count = 3,
                        idempotency_key = "k",
                    }
                )
            )
        );
        Assert.Equal((0, "", "", "5"), GetStatusAndFirstId(await CallNextRpcAsync(language, new { name })));
        var retried = await CallNextRpcAsync(
            language,
            new
            {
                name,
                count = 3,
                idempotency_key = "k",
            }
        );
        Assert.Equal((0, "", "", "2"), GetStatusAndFirstId(retried));
        Assert.True((bool)retried["replies"]![0]!["replayed"]!);
    }

    [Theory]
    [MemberData(nameof(ClientLanguages))]
    public async Task Errors_carry_a_status_code_and_an_error_code(string language)
    {
        var name = $"{language}:errors";
        await CallNextRpcAsync(language, new { name, idempotency_key = "k" });
        Assert.Equal(
            (StatusCode.InvalidArgument, "invalid"),
            GetStatusAndCode(await CallNextRpcAsync(language, new { name = "ä" }))
        );
        Assert.Equal(
            (StatusCode.NotFound, "sequence-not-found"),
            GetStatusAndCode(await CallNextRpcAsync(language, new { name = $"{name}:no", must_exist = true }))
        );
        Assert.Equal(
            (StatusCode.FailedPrecondition, "key-reused"),
            GetStatusAndCode(
                await CallNextRpcAsync(
                    language,
                    new
                    {
                        name,
                        idempotency_key = "k",
                        count = 2,
                    }
                )
            )
        );
        Assert.Equal(
            (StatusCode.AlreadyExists, "configuration-mismatch"),
            GetStatusAndCode(
                await clients.CallRpcFromLanguageAsync(
                    language,
                    $"{SequenceServicePath}CreateSequence",
                    [new { name, start = 7 }]
                )
            )
        );
        await clients.CallRpcFromLanguageAsync(language, $"{SequenceServicePath}DeleteSequence", [new { name }]);
        Assert.Equal(
            (StatusCode.FailedPrecondition, "sequence-deleted"),
            GetStatusAndCode(await CallNextRpcAsync(language, new { name }))
        );
    }

    [Theory]
    [MemberData(nameof(ClientLanguages))]
    public async Task Stream_returns_a_separate_result_for_each_item(string language)
    {
        var items = Enumerable
            .Range(1, 300)
            .Select(number => new
            {
                request_number = number,
                next = new { name = number % 3 == 0 ? "ä" : $"{language}:stream" },
            })
            .ToList();
        var result = await clients.CallRpcFromLanguageAsync(
            language,
            "ordo.v1.SessionService/Execute",
            [.. items.Chunk(50).Select(chunk => new { items = chunk })],
            "stream_stream"
        );
        Assert.Equal((StatusCode.OK, ""), GetStatusAndCode(result));
        var replyItems = result["replies"]!.AsArray().SelectMany(frame => frame!["items"]!.AsArray()).ToList();
        Assert.Equal(items.Count, replyItems.DistinctBy(item => (string)item!["request_number"]!).Count());
        Assert.Equal(items.Count / 3, replyItems.Count(item => (string?)item!["problem"]?["code"] == "invalid"));
        Assert.Equal(
            items.Count * 2 / 3,
            replyItems
                .Select(item => (string?)item!["next"]?["last"])
                .Where(last => last is not null)
                .Distinct()
                .Count()
        );
    }

    [Theory]
    [MemberData(nameof(ClientLanguages))]
    public async Task Message_size_limit_applies_after_decompression(string language)
    {
        var tooLong = new { name = new string('n', RequestStream.MaxRequestFrameBytes) };
        foreach (var compress in new[] { false, true })
        {
            var result = await clients.CallRpcFromLanguageAsync(
                language,
                $"{SequenceServicePath}Next",
                [tooLong],
                compress: compress
            );
            Assert.Equal((StatusCode.InvalidArgument, "invalid"), GetStatusAndCode(result));
            Assert.StartsWith("The message must be at most", (string?)result["detail"], StringComparison.Ordinal);
        }

        var withinLimit = new { name = $"{language}:packed", idempotency_key = new string('k', 200) };
        Assert.Equal(
            (StatusCode.OK, ""),
            GetStatusAndCode(
                await clients.CallRpcFromLanguageAsync(
                    language,
                    $"{SequenceServicePath}Next",
                    [withinLimit],
                    compress: true
                )
            )
        );
    }

    [Theory]
    [MemberData(nameof(ClientLanguages))]
    public async Task Call_without_a_quorum_returns_Unavailable_with_an_error_code(string language)
    {
        await using var cluster = new TestCluster(3)
        {
            ConfigureOptions = options => options with { RequestDeadline = TimeSpan.FromMilliseconds(100) },
        };
        await cluster.StartMemberAsync(1);
        var requests = new object[] { new { name = "a" } };
        Assert.Equal(
            (StatusCode.Unavailable, "unavailable"),
            GetStatusAndCode(
                await cluster.Clock.RunUntilAsync(
                    clients.CallRpcFromLanguageAsync(language, $"{SequenceServicePath}Next", requests, cluster: cluster)
                )
            )
        );
    }

    [Theory]
    [MemberData(nameof(ClientLanguages))]
    public async Task Call_ends_at_the_client_deadline(string language)
    {
        await using var cluster = new TestCluster(3)
        {
            ConfigureOptions = options => options with { RequestDeadline = TimeSpan.FromMinutes(2) },
        };
        await cluster.StartMemberAsync(1);
        var requests = new object[] { new { name = "a" } };
        var status = GetStatusAndCode(
            await clients.CallRpcFromLanguageAsync(
                language,
                $"{SequenceServicePath}Next",
                requests,
                timeout: 0.5,
                cluster: cluster
            )
        );
        Assert.Equal((StatusCode.DeadlineExceeded, ""), status);
    }

    private Task<JsonNode> CallNextRpcAsync(string language, object request) =>
        clients.CallRpcFromLanguageAsync(language, $"{SequenceServicePath}Next", [request]);

    private static (int, string, string, string) GetStatusAndFirstId(JsonNode result) =>
        (
            (int)result["code"]!,
            (string)result["detail"]!,
            (string)result["errorCode"]!,
            (string)result["replies"]![0]!["first"]!
        );

    private static (StatusCode, string) GetStatusAndCode(JsonNode result) =>
        ((StatusCode)(int)result["code"]!, (string)result["errorCode"]!);

    /// <summary>
    /// Runs a member on a real port and one client process for each language. A test is skipped if its gRPC library is
    /// not installed.
    /// </summary>
    public sealed class InteropClientsFixture : IAsyncLifetime
    {
        private static readonly string[] RequiredPythonModules = ["grpc", "google.protobuf"];
        private static readonly string[] Base64ProtoDescriptors =
        [
            .. WithImports(SessionsReflection.Descriptor).Distinct().Select(file => file.SerializedData.ToBase64()),
        ];

        private readonly TestCluster _cluster = new(1);
        private readonly Dictionary<string, TestChildProcess> _clientProcessesByLanguage = [];

        public async ValueTask InitializeAsync() => await _cluster.StartMemberAsync(1);

        public async ValueTask DisposeAsync()
        {
            foreach (var process in _clientProcessesByLanguage.Values)
            {
                await process.DisposeAsync();
            }

            await _cluster.DisposeAsync();
        }

        /// <summary>Calls a method and returns its status and replies.</summary>
        internal async Task<JsonNode> CallRpcFromLanguageAsync(
            string language,
            string method,
            object[] messages,
            string kind = "unary_unary",
            double timeout = 60,
            bool compress = false,
            TestCluster? cluster = null
        )
        {
            if (!_clientProcessesByLanguage.TryGetValue(language, out var process))
            {
                process =
                    language == "python"
                        ? Python.StartScript("interop_client.py", RequiredPythonModules, Base64ProtoDescriptors)
                        : GrpcJs.StartScript("interop_client.js", Base64ProtoDescriptors);
                _clientProcessesByLanguage.Add(language, process);
            }

            var member = (cluster ?? _cluster).MemberConfigEntries[0];
            await process.WriteInputLineAsync(
                JsonSerializer.Serialize(
                    new
                    {
                        address = $"{member.Address}:{member.ApiPort}",
                        method,
                        kind,
                        messages,
                        timeout,
                        compress,
                    }
                )
            );
            return JsonNode.Parse(await process.WaitForNextOutputLineAsync(_ => true))!;
        }

        /// <summary>Lists each file after the files that it imports.</summary>
        private static IEnumerable<FileDescriptor> WithImports(FileDescriptor file) =>
            file.Dependencies.SelectMany(WithImports).Append(file);
    }
}
