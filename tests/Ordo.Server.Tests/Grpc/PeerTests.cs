using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Grpc;
using Cluster = Ordo.Server.Tests.Hosting.Cluster;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// What proto/ordo/v1 promises, as clients of other implementations of gRPC see it: codes, words, deadlines, limits.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class PeerTests(PeerTests.Peers peers) : IClassFixture<PeerTests.Peers>
{
    private const string Service = "ordo.v1.Sequences/";

    public static TheoryData<string> Languages => ["python", "node"];

    [Theory]
    [MemberData(nameof(Languages))]
    public async Task Ids_follow_each_other_and_a_key_gets_its_own_again(string language)
    {
        var name = $"{language}:ids";
        Assert.Equal((0, "", "", "1"), First(await NextAsync(language, new { name })));
        Assert.Equal(
            (0, "", "", "2"),
            First(
                await NextAsync(
                    language,
                    new
                    {
                        name,
                        count = 3,
                        key = "k",
                    }
                )
            )
        );
        Assert.Equal((0, "", "", "5"), First(await NextAsync(language, new { name })));
        var again = await NextAsync(
            language,
            new
            {
                name,
                count = 3,
                key = "k",
            }
        );
        Assert.Equal((0, "", "", "2"), First(again));
        Assert.True((bool)again["replies"]![0]!["repeated"]!);
    }

    [Theory]
    [MemberData(nameof(Languages))]
    public async Task What_fails_has_its_code_and_its_word(string language)
    {
        var name = $"{language}:words";
        await NextAsync(language, new { name, key = "k" });
        Assert.Equal((StatusCode.InvalidArgument, "invalid"), Word(await NextAsync(language, new { name = "ä" })));
        Assert.Equal(
            (StatusCode.NotFound, "unknown-sequence"),
            Word(await NextAsync(language, new { name = $"{name}:no", must_exist = true }))
        );
        Assert.Equal(
            (StatusCode.FailedPrecondition, "key-reused"),
            Word(
                await NextAsync(
                    language,
                    new
                    {
                        name,
                        key = "k",
                        count = 2,
                    }
                )
            )
        );
        Assert.Equal(
            (StatusCode.AlreadyExists, "differs"),
            Word(await peers.CallAsync(language, $"{Service}Create", [new { name, start = 7 }]))
        );
        await peers.CallAsync(language, $"{Service}Remove", [new { name }]);
        Assert.Equal((StatusCode.FailedPrecondition, "removed"), Word(await NextAsync(language, new { name })));
    }

    [Theory]
    [MemberData(nameof(Languages))]
    public async Task A_stream_answers_each_item_by_itself(string language)
    {
        var items = Enumerable
            .Range(1, 300)
            .Select(number => new { number, name = number % 3 == 0 ? "ä" : $"{language}:stream" })
            .ToList();
        var seen = await peers.CallAsync(
            language,
            $"{Service}NextStream",
            [.. items.Chunk(50).Select(chunk => new { items = chunk })],
            "stream_stream"
        );
        Assert.Equal((StatusCode.OK, ""), Word(seen));
        var answered = seen["replies"]!.AsArray().SelectMany(frame => frame!["items"]!.AsArray()).ToList();
        Assert.Equal(items.Count, answered.DistinctBy(item => (string)item!["number"]!).Count());
        Assert.Equal(items.Count / 3, answered.Count(item => (string?)item!["reason"] == "invalid"));
        Assert.Equal(
            items.Count * 2 / 3,
            answered.Select(item => (string?)item!["last"]).Where(last => last is not null).Distinct().Count()
        );
    }

    [Theory]
    [MemberData(nameof(Languages))]
    public async Task A_message_is_bounded_by_its_length_once_it_is_unpacked(string language)
    {
        var tooLong = new { name = new string('n', NextStream.MaxFrameBytes) };
        Assert.Equal((StatusCode.ResourceExhausted, ""), Word(await NextAsync(language, tooLong)));
        Assert.Equal(
            (StatusCode.ResourceExhausted, ""),
            Word(await peers.CallAsync(language, $"{Service}Next", [tooLong], compress: true))
        );
        var shorter = new { name = $"{language}:packed", key = new string('k', 200) };
        Assert.Equal(
            (StatusCode.OK, ""),
            Word(await peers.CallAsync(language, $"{Service}Next", [shorter], compress: true))
        );
    }

    [Theory]
    [MemberData(nameof(Languages))]
    public async Task Without_a_majority_the_word_says_whether_anything_was_done(string language)
    {
        await using var cluster = new Cluster(3)
        {
            With = options => options with { Deadline = TimeSpan.FromMilliseconds(100) },
        };
        await cluster.StartAsync(1);
        var asked = new object[] { new { name = "a" } };
        Assert.Equal(
            (StatusCode.Unavailable, "not-done"),
            Word(await peers.CallAsync(language, $"{Service}Next", asked, to: cluster))
        );
    }

    [Theory]
    [MemberData(nameof(Languages))]
    public async Task A_call_lasts_no_longer_than_its_own_deadline(string language)
    {
        await using var cluster = new Cluster(3)
        {
            With = options => options with { Deadline = TimeSpan.FromMinutes(2) },
        };
        await cluster.StartAsync(1);
        var asked = new object[] { new { name = "a" } };
        var ended = Word(await peers.CallAsync(language, $"{Service}Next", asked, timeout: 0.5, to: cluster));
        Assert.Contains(ended, new[] { (StatusCode.DeadlineExceeded, ""), (StatusCode.Unavailable, "not-done") }); // Whichever side's clock is first.
    }

    private Task<JsonNode> NextAsync(string language, object request) =>
        peers.CallAsync(language, $"{Service}Next", [request]);

    private static (int, string, string, string) First(JsonNode seen) =>
        ((int)seen["code"]!, (string)seen["detail"]!, (string)seen["word"]!, (string)seen["replies"]![0]!["first"]!);

    private static (StatusCode, string) Word(JsonNode seen) => ((StatusCode)(int)seen["code"]!, (string)seen["word"]!);

    /// <summary>
    /// A member on a real port, and a program of each implementation, which skips the tests where it cannot be had.
    /// </summary>
    public sealed class Peers : IAsyncLifetime
    {
        private static readonly string[] Packages = ["grpc", "google.protobuf"];
        private static readonly string[] Files = [SequencesReflection.Descriptor.SerializedData.ToBase64()];

        private readonly Cluster _cluster = new(1);
        private readonly Dictionary<string, RunningProgram> _programs = [];

        public async ValueTask InitializeAsync() => await _cluster.StartAsync(1);

        public async ValueTask DisposeAsync()
        {
            foreach (var program in _programs.Values)
            {
                await program.DisposeAsync();
            }

            await _cluster.DisposeAsync();
        }

        /// <summary>Makes a call; how it ended comes back, with its replies.</summary>
        internal async Task<JsonNode> CallAsync(
            string language,
            string method,
            object[] messages,
            string kind = "unary_unary",
            double timeout = 60,
            bool compress = false,
            Cluster? to = null
        )
        {
            if (!_programs.TryGetValue(language, out var program))
            {
                program =
                    language == "python" ? Python.Start("peer.py", Packages, Files) : GrpcJs.Start("peer.js", Files);
                _programs.Add(language, program);
            }

            var member = (to ?? _cluster).Members[0];
            await program.TypeAsync(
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
            return JsonNode.Parse(await program.NextAsync(_ => true))!;
        }
    }
}
