using System.Net;

namespace Ordo.EndToEnd.Tests.ExactlyOnce;

/// <summary>A uniquely identified request and its original result.</summary>
/// <param name="Headers">The idempotency key, or the session and request number.</param>
/// <param name="FirstIssuedId">The first ID of the original response.</param>
/// <param name="IdCount">The number of IDs requested.</param>
internal sealed record RecordedRequest((string Name, string Value)[] Headers, long FirstIssuedId, int IdCount);

/// <summary>Records requests that use idempotency keys or a client session, and replays them.</summary>
internal sealed class RequestReplayer(string sequence, long sessionId)
{
    private readonly List<RecordedRequest> _recordedRequests = [];

    private int _nextRequestNumber = 1;

    /// <summary>The total number of IDs issued to the recorded requests.</summary>
    public int IssuedIdCount => _recordedRequests.Sum(request => request.IdCount);

    /// <summary>Opens a session through a member.</summary>
    public static async Task<RequestReplayer> CreateWithNewSessionAsync(MemberHttpClient member, string sequence)
    {
        var response = await member.SendAsync(HttpMethod.Post, "v1/sessions");
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        return new RequestReplayer(sequence, response.BodyJson.GetProperty("id").GetInt64());
    }

    /// <summary>Requests 1 to 4 IDs from each member, both with idempotency keys and with the session.</summary>
    public async Task SendAndRecordNewRequestsAsync(IEnumerable<MemberHttpClient> members)
    {
        foreach (var member in members)
        {
            for (var count = 1; count <= 4; count++)
            {
                await SendAndRecordRequestAsync(member, count, CreateIdempotencyKeyHeaders());
                await SendAndRecordRequestAsync(member, count, CreateNextSessionRequestHeaders());
            }
        }
    }

    public static (string, string)[] CreateIdempotencyKeyHeaders() => [("Idempotency-Key", $"key-{Guid.NewGuid():N}")];

    public (string, string)[] CreateNextSessionRequestHeaders() =>
        [
            ("Ordo-Session-Id", $"{sessionId}"),
            ("Ordo-Request-Number", $"{_nextRequestNumber++}"),
            ("Ordo-Lowest-Pending", "1"),
        ];

    /// <summary>Replays every request on each member, and asserts that it returns the original IDs.</summary>
    public async Task AssertRetriesReturnSameIdsAsync(IEnumerable<MemberHttpClient> members)
    {
        foreach (var member in members)
        {
            foreach (var request in _recordedRequests)
            {
                var response = await SendWithRetriesAsync(member, request.IdCount, request.Headers);
                Assert.True(
                    response.StatusCode == HttpStatusCode.OK,
                    $"Member {member.MemberId}, {string.Join(", ", request.Headers)}: {response.Body}"
                );
                Assert.Equal(request.FirstIssuedId, response.FirstIssuedId);
                Assert.Equal(
                    request.FirstIssuedId + request.IdCount - 1,
                    response.BodyJson.GetProperty("last").GetInt64()
                );
            }
        }
    }

    /// <summary>
    /// Requests IDs from a member. Like a real client, it repeats the request with the same headers while the cluster
    /// is unavailable or the outcome is unknown.
    /// </summary>
    public async Task<MemberHttpResponse> SendWithRetriesAsync(
        MemberHttpClient member,
        int count,
        (string, string)[] headers
    )
    {
        MemberHttpResponse? response = null;
        await Eventually.TrueAsync(
            () => $"a final response from member {member.MemberId}, not {response}",
            async () =>
            {
                response = await member.SendAsync(
                    HttpMethod.Post,
                    $"v1/sequences/{sequence}/next?count={count}",
                    headers
                );
                return !response.IsRetryable;
            }
        );
        return response!;
    }

    /// <summary>Reuses every idempotency key with a different count, and asserts that each member rejects it.</summary>
    public async Task AssertKeyReuseRejectedAsync(IEnumerable<MemberHttpClient> members)
    {
        foreach (var member in members)
        {
            foreach (var request in _recordedRequests.Where(request => request.Headers.Length == 1))
            {
                var response = await SendWithRetriesAsync(member, request.IdCount + 1, request.Headers);
                Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
            }
        }
    }

    private async Task SendAndRecordRequestAsync(MemberHttpClient member, int count, (string, string)[] headers) =>
        _recordedRequests.Add(
            new RecordedRequest(headers, (await SendWithRetriesAsync(member, count, headers)).FirstIssuedId, count)
        );
}
