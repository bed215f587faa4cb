using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>
/// A client that remembers what a cluster has acknowledged, and checks that it survives. Every request is retried until
/// it has a definite result. Use <c>with</c> to copy the workload together with a data directory.
/// </summary>
internal sealed record Workload
{
    public const string FirstAdminToken = "token-of-the-first-admin-0123456789abcdef";
    public const string OperatorToken = "token-of-the-operator-0123456789abcdef";

    private const string LargeNodePath = "v1/nodes/large";
    private static readonly string Mebibyte = new('x', 1 << 20);

    private string _token = FirstAdminToken;

    /// <summary>The last acknowledged ID of the sequence <c>invoices</c>.</summary>
    public long LastId { get; set; }

    /// <summary>Whether the sequence was restored, and must be resumed after <see cref="LastId"/>.</summary>
    public bool MustResume { get; set; }

    /// <summary>The fencing token of the lock that the workload holds, if any.</summary>
    public long? FencingToken { get; set; }

    /// <summary>Replaces the first admin with another user, acquires a lock, and uses two sequences.</summary>
    public static async Task<Workload> PopulateAsync(MemberHttpClient member)
    {
        var workload = new Workload();
        await workload.IssueNextIdAsync(member);
        var tokenSha256 = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(OperatorToken)));
        string[] allNames = [""];
        var permissions = new { admin = allNames };
        await workload.SendAsync(member, HttpMethod.Put, "v1/users/operator", new { tokenSha256, permissions });
        workload._token = OperatorToken;
        await workload.SendAsync(member, HttpMethod.Delete, "v1/users/admin");
        await workload.SendAsync(member, HttpMethod.Post, "v1/sequences/tickets/next");
        await workload.SendAsync(member, HttpMethod.Put, LargeNodePath);

        var lease = await workload.SendAsync(member, HttpMethod.Post, "v1/leases", new { ttl = "1h" });
        var lockPath = $"v1/locks/job/acquire?leaseId={lease.BodyJson.GetProperty("id")}";
        var grant = await workload.SendAsync(member, HttpMethod.Post, lockPath);
        workload.FencingToken = grant.BodyJson.GetProperty("token").GetInt64();
        await workload.AssertIntactAsync(member);
        return workload;
    }

    /// <summary>
    /// Requests an ID, which must follow the last one. If a crash interrupts the request, the next call repeats it with
    /// the same idempotency key.
    /// </summary>
    public async Task IssueNextIdAsync(MemberHttpClient member, CancellationToken? stop = null)
    {
        if (MustResume)
        {
            string[] numbers = [$"{LastId}"];
            var response = await SendAsync(
                member,
                HttpMethod.Post,
                "v1/sequences/invoices/resume",
                new { used = new { numbers } },
                stop: stop
            );
            Assert.True(response.StatusCode == HttpStatusCode.OK, response.Body);
            MustResume = false;
        }

        await AssertIdAsync(member, LastId + 1, stop);
        LastId++;
    }

    /// <summary>Adds 1 MiB to the log by overwriting a node.</summary>
    public async Task GrowLogAsync(MemberHttpClient member, CancellationToken? stop = null)
    {
        var response = await SendAsync(member, HttpMethod.Patch, LargeNodePath, new { data = Mebibyte }, stop: stop);
        Assert.True(response.StatusCode == HttpStatusCode.OK, response.Body);
    }

    /// <summary>Checks the sequence, an old idempotency key, the users and the lock on one member.</summary>
    public async Task AssertIntactAsync(MemberHttpClient member)
    {
        await AssertRejectedAsync(member, token: "");
        if (_token != FirstAdminToken)
        {
            await AssertRejectedAsync(member, FirstAdminToken);
        }

        await IssueNextIdAsync(member);
        await AssertIdAsync(member, 1, stop: null);
        if (FencingToken is not null)
        {
            var status = await SendAsync(member, HttpMethod.Get, "v1/locks/job");
            Assert.Equal(FencingToken, status.BodyJson.GetProperty("holders")[0].GetProperty("token").GetInt64());
        }
    }

    /// <summary>Checks that a request such as <c>tickets/next</c> is rejected because of a suspension.</summary>
    public async Task AssertSuspendedAsync(MemberHttpClient member, string request)
    {
        var response = await SendAsync(member, HttpMethod.Post, $"v1/sequences/{request}");
        Assert.Contains("sequence-suspended", response.Body, StringComparison.Ordinal);
    }

    /// <summary>Waits until a member serves requests and reports itself as a voter.</summary>
    public async Task WaitUntilVoterAsync(MemberHttpClient member, CancellationToken? stop = null)
    {
        await IssueNextIdAsync(member, stop);
        await Eventually.TrueAsync($"member {member.MemberId} is a voter", async () =>
        {
            var status = await SendAsync(member, HttpMethod.Get, "v1/cluster", stop: stop);
            var entries = status.BodyJson.GetProperty("members").EnumerateArray();
            return entries.Any(entry =>
                entry.GetProperty("id").GetInt32() == member.MemberId && entry.GetProperty("voter").GetBoolean()
            );
        });
    }

    /// <summary>Sends a request until it has a definite result. The body is sent as JSON.</summary>
    public async Task<MemberHttpResponse> SendAsync(
        MemberHttpClient member,
        HttpMethod method,
        string path,
        object? body = null,
        string idempotencyKey = "",
        CancellationToken? stop = null
    )
    {
        List<(string, string)> headers = [];
        if (_token.Length > 0)
        {
            headers.Add(("Authorization", $"Bearer {_token}"));
        }

        if (idempotencyKey.Length > 0)
        {
            headers.Add(("Idempotency-Key", idempotencyKey));
        }

        MemberHttpResponse? response = null;
        await Eventually.TrueAsync(
            () => $"member {member.MemberId} completes {method} {path} (last response: {response?.Body})",
            async () =>
            {
                stop?.ThrowIfCancellationRequested();
                var content = body is null ? null : JsonContent.Create(body);
                response = await member.TrySendAsync(method, path, content, [.. headers]);
                return response is { IsRetryable: false };
            }
        );
        return response!;
    }

    private static async Task AssertRejectedAsync(MemberHttpClient member, string token)
    {
        var stranger = new Workload { _token = token };
        var response = await stranger.SendAsync(member, HttpMethod.Post, "v1/sequences/invoices/next");
        Assert.True(
            response.StatusCode == HttpStatusCode.Unauthorized,
            $"The token '{token}' must be rejected, but got {response.StatusCode}: {response.Body}"
        );
    }

    private async Task AssertIdAsync(MemberHttpClient member, long id, CancellationToken? stop)
    {
        var response = await SendAsync(
            member,
            HttpMethod.Post,
            "v1/sequences/invoices/next",
            body: null,
            $"{id}",
            stop
        );
        Assert.Equal(id, response.FirstIssuedId);
    }
}
