using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Observes a cluster over plain HTTP, and tolerates brief outages.</summary>
internal static class MemberQueries
{
    /// <summary>Sends a request, and repeats it while the member is unavailable.</summary>
    public static async Task<JsonNode?> CallAsync(this MemberHttpClient member, HttpMethod method, string path)
    {
        MemberHttpResponse? response = null;
        await Eventually.TrueAsync($"{path} has a result", async () =>
            (response = await member.TrySendAsync(method, $"v1/{path}")) is { IsRetryable: false }
        );
        return response!.Body.Length == 0 ? null : JsonNode.Parse(response.Body);
    }

    public static Task WaitForAsync(this MemberHttpClient member, string path, Func<JsonNode, bool> condition) =>
        Eventually.TrueAsync($"{path} has the expected state", async () =>
            condition((await member.CallAsync(HttpMethod.Get, path))!)
        );

    public static Task WaitForIdAsync(this MemberHttpClient member, string sequence, long id) =>
        member.WaitForAsync($"sequences/{sequence}", json => (long?)json["lastId"] >= id);
}
