using System.Net;

namespace Ordo.EndToEnd.Tests.Compatibility;

/// <summary>
/// Loads the archives of 1.0.0-rc.1 in this folder. Unlike those of <see cref="StoredAnswersTests"/>, they are dated in
/// the past, so their keys, sessions and leases expire after they have loaded. The tests read only what never expires.
/// </summary>
/// <remarks>If these tests fail, an upgrade would fail too. Never replace the archives.</remarks>
public sealed class StoredDataTests
{
    private static readonly string Folder = Repository.GetFullPath("tests/Ordo.EndToEnd.Tests/Compatibility");
    private static readonly (string, string) Authorization = ("Authorization", "Bearer the-token-of-the-stored-admin");

    /// <summary>The names that start with these prefixes are stored in the snapshot and in the log after it.</summary>
    private static readonly string[] Prefixes = ["snapshot", "log"];

    public static TheoryData<string> Archives => ["1.0.0-rc.1-raft.tar.gz", "1.0.0-rc.1-etcd.tar.gz"];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Data_directory_of_an_earlier_release_continues_its_sequences(string archive)
    {
        await using var stored = new StoredCluster(Path.Combine(Folder, archive));
        var member = await stored.StartFromAsync(StoredCluster.DataDirectory);

        await CheckDataAsync(member);
        foreach (var prefix in Prefixes)
        {
            Assert.Equal("42", GetField(await NextAsync(member, $"{prefix}.ids"), "first"));
            Assert.Equal("INV-2026-003", GetField(await NextInvoiceAsync(member, prefix, "new"), "number"));
        }
    }

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Backup_of_an_earlier_release_can_be_restored(string archive)
    {
        await using var stored = new StoredCluster(Path.Combine(Folder, archive));
        var member = await stored.StartFromAsync(StoredCluster.Backup);

        await CheckDataAsync(member);
        Assert.Equal("sequence-suspended", (await NextAsync(member, "log.ids")).ErrorCode);
    }

    private static async Task CheckDataAsync(MemberHttpClient member)
    {
        Assert.Equal("unauthenticated", (await member.SendAsync(HttpMethod.Get, "v1/sequences")).ErrorCode);
        foreach (var prefix in Prefixes)
        {
            Assert.Equal(prefix, GetField(await GetAsync($"users/{prefix}"), "name"));
            Assert.Equal("41", GetField(await GetAsync($"sequences/{prefix}.ids"), "lastId"));
            Assert.Equal("sequence-deleted", (await NextAsync(member, $"{prefix}.deleted")).ErrorCode);
            Assert.Equal("INV-2026-001", GetField(await NextInvoiceAsync(member, prefix, "valid"), "number"));
            Assert.Equal("number-voided", (await NextInvoiceAsync(member, prefix, "void")).ErrorCode);
            Assert.Equal("blue", GetField(await GetAsync($"nodes/{prefix}"), "data"));

            var page = await GetAsync($"topics/{prefix}.events/consumers/mailer/messages");
            var message = Assert.Single(page.BodyJson.GetProperty("messages").EnumerateArray());
            Assert.Contains("second", message.GetRawText(), StringComparison.Ordinal);
        }

        Task<MemberHttpResponse> GetAsync(string path) => member.SendAsync(HttpMethod.Get, $"v1/{path}", Authorization);
    }

    private static Task<MemberHttpResponse> NextInvoiceAsync(MemberHttpClient member, string prefix, string key) =>
        NextAsync(member, $"{prefix}.invoices", $"?date=2026-12-31&idempotencyKey={key}");

    private static Task<MemberHttpResponse> NextAsync(MemberHttpClient member, string name, string query = "") =>
        member.SendAsync(HttpMethod.Post, $"v1/sequences/{name}/next{query}", Authorization);

    private static string GetField(MemberHttpResponse response, string name)
    {
        Assert.True(response.StatusCode == HttpStatusCode.OK, response.Body);
        return response.BodyJson.GetProperty(name).ToString();
    }
}
