using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Compatibility;

/// <summary>
/// Loads every kind of state from each baseline, and expects the answers that its own release gave after loading it.
/// </summary>
/// <remarks>
/// <c>eng/compatibility/record_cluster.py</c> writes the data in the year 2090, so nothing in it expires before then.
/// </remarks>
public sealed class StoredAnswersTests
{
    public static MatrixTheoryData<string, string> Entries =>
        new(Baselines.Versions.SelectMany(ListClusterArchives), [StoredCluster.DataDirectory, StoredCluster.Backup]);

    [Theory]
    [MemberData(nameof(Entries))]
    public async Task Data_of_an_earlier_release_gives_the_same_answers(string archive, string entry)
    {
        await using var stored = new StoredCluster(Baselines.GetPath(archive));
        var member = await stored.StartFromAsync(entry);
        await using var file = File.OpenRead(await stored.ExtractAsync($"{entry}.json"));
        var answers = JsonSerializer.Deserialize<StoredAnswer[]>(file, JsonSerializerOptions.Web)!;

        List<string> brokenFacts = [];
        foreach (var (index, answer) in answers.Index())
        {
            var listsConsumers = answer.Path.EndsWith("/consumers", StringComparison.Ordinal);
            var actual = await (listsConsumers ? ListConsumersAsync(member, answer) : AskAsync(member, answer));
            var differences = FindDifferences("", answer.Expected, actual);
            brokenFacts.AddRange(differences.Select(fact => $"#{index} {answer.Method} {answer.Path} {fact}"));
        }

        Assert.NotEmpty(answers);
        Baselines.AssertBreaksAreListed(archive, entry, brokenFacts);
    }

    private static IEnumerable<string> ListClusterArchives(string version) =>
        Directory
            .GetFiles(Baselines.GetPath(version), "*.tar.gz")
            .Select(Path.GetFileName)
            .Where(name => name != "systems.tar.gz")
            .Select(name => $"{version}/{name}");

    /// <summary>Joins the pages, because a busy member ends a page of consumers early.</summary>
    private static async Task<JsonNode> ListConsumersAsync(MemberHttpClient member, StoredAnswer answer)
    {
        var path = $"{answer.Path}?limit=2";
        var first = await AskAsync(member, answer with { Path = path });
        var page = first["response"]!;
        while (page["nextAfter"] is { } after)
        {
            page = (await AskAsync(member, answer with { Path = $"{path}&after={after}" }))["response"]!;
            foreach (var consumer in page["consumers"]!.AsArray())
            {
                first["response"]!["consumers"]!.AsArray().Add(consumer!.DeepClone());
            }
        }

        return first;
    }

    private static async Task<JsonNode> AskAsync(MemberHttpClient member, StoredAnswer answer)
    {
        using var body = answer.Body is null ? null : JsonContent.Create(answer.Body);
        var authorization = ("Authorization", $"Bearer {answer.Token}");
        var response = await member.TrySendAsync(new(answer.Method), $"v1/{answer.Path}", body, authorization);
        Assert.NotNull(response);
        return new JsonObject
        {
            ["status"] = (int)response.StatusCode,
            ["response"] = JsonNode.Parse(response.Body.Length > 0 ? response.Body : "{}"),
        };
    }

    /// <summary>New fields, and numbers that have become strings, are no differences.</summary>
    private static IEnumerable<string> FindDifferences(string path, JsonNode? expected, JsonNode? actual) =>
        (expected, actual) switch
        {
            (JsonObject fields, JsonObject actualFields) => fields.SelectMany(field =>
                FindDifferences($"{path}.{field.Key}", field.Value, actualFields[field.Key])
            ),
            (JsonArray items, JsonArray actualItems) when items.Count == actualItems.Count => items.SelectMany(
                (item, index) => FindDifferences($"{path}[{index}]", item, actualItems[index])
            ),
            _ when expected?.ToString() == actual?.ToString() => [],
            _ => [$"{path} was {Describe(expected)}, and is {Describe(actual)}"],
        };

    private static string Describe(JsonNode? value) =>
        value switch
        {
            null => "missing",
            JsonObject => "an object",
            JsonArray items => $"a list of {items.Count}",
            _ => value.ToJsonString(),
        };

    private sealed record StoredAnswer(string Method, string Path, JsonNode? Body, string Token, JsonNode Expected);
}
