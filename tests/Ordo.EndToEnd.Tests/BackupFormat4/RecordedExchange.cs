using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.BackupFormat4;

/// <summary>A request that changes nothing, and the response that the old build gave just after its backups.</summary>
/// <param name="Response">The body, or only the code of an error.</param>
internal sealed record RecordedExchange(string Method, string Path, JsonNode? Body, string User, JsonNode Response)
{
    /// <summary>The fields that every restore changes, or that depend on the time of the request.</summary>
    private static readonly string[] ChangedByRestore =
    [
        "suspended",
        "mustBeNamed",
        "topicId",
        "ackId",
        "attempts",
        "errorMessage",
        "position",
        "lagAge",
    ];

    private static readonly string[] OnlyInOldBuild = ["requireCheckpoint", "checkpointOffset", "skipped"];

    public static List<RecordedExchange> ReadAll(string backend) =>
        [
            .. File.ReadLines(System.IO.Path.Combine(OldCluster.Folder, $"{backend}.jsonl"))
                .Select(line => JsonSerializer.Deserialize<RecordedExchange>(line, JsonSerializerOptions.Web)!),
        ];

    /// <summary>Checks that the member returns every recorded value. Its response may have additional fields.</summary>
    public async Task AssertRepeatedByAsync(MemberHttpClient member)
    {
        using var content = Body is null ? null : JsonContent.Create(Body);
        var authorization = ("Authorization", $"Bearer the-stored-token-of-{User}");
        var response = await member.TrySendAsync(new HttpMethod(Method), $"v1/{Path}", content, authorization);
        var actual = JsonNode.Parse(response!.Body)!;
        if (Path.StartsWith("audit", StringComparison.Ordinal))
        {
            // The restore has added records of its own.
            var records = actual["records"]!.AsArray();
            var oldCount = Response["records"]!.AsArray().Count;
            Assert.Contains(records.Skip(oldCount), record => (string?)record!["action"] == "cluster.restore");
            records.RemoveRange(oldCount, records.Count - oldCount);
        }

        AssertContains(Response, actual, $"{Method} {Path}: $");
    }

    private static void AssertContains(JsonNode? expected, JsonNode? actual, string location)
    {
        if (expected is JsonObject fields && actual is JsonObject)
        {
            foreach (var (name, value) in Translate(fields, location))
            {
                AssertContains(value, actual[name], $"{location}.{name}");
            }
        }
        else if (expected is JsonArray items && actual is JsonArray actualItems && items.Count == actualItems.Count)
        {
            for (var index = 0; index < items.Count; index++)
            {
                AssertContains(items[index], actualItems[index], $"{location}[{index}]");
            }
        }
        else
        {
            Assert.True(JsonNode.DeepEquals(expected, actual), $"{location} was {expected}, but is {actual}.");
        }
    }

    /// <summary>Returns the fields that this build must have for an object of the old one.</summary>
    private static IEnumerable<(string Name, JsonNode? Value)> Translate(JsonObject old, string location)
    {
        var isAuditDetails = location.EndsWith(".details", StringComparison.Ordinal);
        var isTopic = old.ContainsKey("retention");
        var isOfReplica = (bool?)old["retention"]?["requireCheckpoint"] == true;
        return old.SelectMany<KeyValuePair<string, JsonNode?>, (string, JsonNode?)>(field =>
            field.Key switch
            {
                _ when isAuditDetails => [(field.Key, field.Value)],
                _ when ChangedByRestore.Contains(field.Key) || OnlyInOldBuild.Contains(field.Key) => [],
                "id" when isTopic => [],
                "bytes" when isOfReplica => [], // It included the checkpoints.
                "retention" when isOfReplica => [(field.Key, new JsonObject { ["maxMessages"] = null })],
                "keyExpiresAt" => [("keyRetentionEndsAt", field.Value)],
                "subject" => [("claim", "sub"), ("value", field.Value)],
                "group" => [("claim", "groups"), ("value", field.Value)],
                _ => [(field.Key, field.Value)],
            }
        );
    }
}
