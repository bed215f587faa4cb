using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Ordo.Client;
using Ordo.Server.Access;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;
using V1 = Ordo.Protocol.V1;

namespace Ordo.Server.Tests.Access;

#pragma warning disable xUnit1051 // The client has its own timeout.

/// <summary>Tests signing in with JSON Web Tokens. The subject ada is bound to the cluster admin root.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class JwtTests : IAsyncLifetime
{
    private const string AdminToken = "token-of-root";

    private readonly TestCluster _cluster = new(1) { LoggerFactory = new RecordingLogger() };
    private TestApiClient _api = null!;
    private TestIssuer _issuer = null!;
    private OrdoClient _admin = null!;

    private UserIdentity Ada =>
        new()
        {
            Issuer = _issuer.Url,
            Audience = "ordo",
            Claim = "sub",
            Value = "ada",
        };

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        _api = _cluster.CreateApiClient(1);
        _issuer = await TestIssuer.StartAsync(_cluster.Clock);
        await TestUsers.CreateUserAndGetAuthHeaderAsync(_api, "root", "admin");
        _admin = _cluster.CreateClient(1, AdminToken, useSessions: false);
        await _admin.Admin.UpdateUserAsync("root", new UserUpdate { Bind = Ada });
    }

    public async ValueTask DisposeAsync()
    {
        await _admin.DisposeAsync();
        await _cluster.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact]
    public async Task Token_acts_as_its_user_until_it_is_unbound_and_the_audit_log_names_its_subject()
    {
        var token = _issuer.Sign(claims => claims["aud"] = new JsonArray("other", "ordo"));

        await _api.PutAsync("/v1/sequences/ids", "{}", ToHeader(token));

        var audit = await _api.SendAsync("GET", "/v1/audit?name=ids", headers: ToHeader(token));
        var record = Assert.Single(audit.BodyJson["records"]!.AsArray())!;
        Assert.Equal(("root", "ada"), ((string?)record["user"], (string?)record["subject"]));
        Assert.Equal(_issuer.Url, (string?)record["issuer"]);
        Assert.Equal([Ada], (await _admin.Admin.GetUserAsync("root"))!.Identities);
        await _admin.Admin.UpdateUserAsync("root", new UserUpdate { Unbind = Ada });
        await AssertRejectedAsync(token, "matches no user");
    }

    [Fact]
    public async Task Register_and_the_log_of_a_backup_name_the_subject()
    {
        var token = _issuer.Sign();
        await using var ada = _cluster.CreateClient(1, token, useSessions: false);
        var header = ToHeader(token);
        await _api.PutAsync("/v1/sequences/bills", """{"format":"B{id}"}""", header);
        await _api.SendAsync("POST", "/v1/sequences/bills/advance", """{"afterNumber":"B1"}""", headers: header);
        await _api.SendAsync("POST", "/v1/sequences/bills/void", """{"number":"B1","reason":"x"}""", headers: header);
        await _api.SendAsync("GET", "/v1/cluster/backup", headers: header);

        var entry = Assert.Single(await ada.GetSequence("bills").ListEntriesAsync().ToListAsync());
        Assert.Equal(("root", "ada", "ada"), (entry.VoidedBy, entry.VoidedBySubject, entry.CreatedBySubject));
        var csv = await _api.SendAsync("GET", "/v1/sequences/bills/register?bom=true", headers: header);
        Assert.EndsWith(",root,ada,ada\n", csv.BodyText, StringComparison.Ordinal);
        await Eventually.TrueAsync("the backup is logged", () =>
            ((RecordingLogger)_cluster.LoggerFactory)
                .GetMessages(LogLevel.Information)
                .Any(line => Regex.IsMatch(line, "action=Backup.*subject=\"ada\""))
        );
    }

    [Fact]
    public async Task Forged_and_unsuitable_tokens_are_rejected()
    {
        var publicKey = new SymmetricSecurityKey(_issuer.Key.ECDsa.ExportSubjectPublicKeyInfo())
        {
            KeyId = _issuer.Key.KeyId,
        };
        var foreignKey = TestIssuer.CreateKey();
        foreignKey.KeyId = _issuer.Key.KeyId;
        var valid = _issuer.Sign();
        var json = _issuer.CreateClaims().ToJsonString();
        var now = _cluster.Clock.GetUtcNow().ToUnixTimeSeconds();
        await AssertAcceptedAsync(valid);
        await AssertAcceptedAsync(SignRaw(json, new() { ["typ"] = null }));

        await AssertRejectedAsync(new JsonWebTokenHandler().CreateToken(json), "RSA");
        await AssertRejectedAsync(SignRaw($$"""{{json[..^1]}},"sub":"eve"}""", []), "");
        await AssertRejectedAsync(valid[..(valid.LastIndexOf('.') + 1)], "not signed");
        await AssertRejectedAsync(_issuer.Sign(credentials: new(publicKey, "HS256")), "RSA");
        await AssertRejectedAsync(_issuer.Sign(credentials: new(foreignKey, "ES256")), "not signed");
        await AssertRejectedAsync(_issuer.Sign(claims => claims["aud"] = "ordo/"), "matches no user");
        await AssertRejectedAsync(_issuer.Sign(claims => claims["sub"] = "Ada"), "matches no user");
        await AssertRejectedAsync(_issuer.Sign(claims => claims["sub"] = "ada\n"), "'sub'");
        await AssertRejectedAsync(_issuer.Sign(claims => claims["iss"] = $"{_issuer.Url}/"), "issuer");
        await AssertRejectedAsync(_issuer.Sign(claims => claims.Remove("exp")), "'exp'");
        await AssertRejectedAsync(_issuer.Sign(claims => claims["nbf"] = now + 600), "not valid yet");
        await AssertRejectedAsync(_issuer.Sign(lifetimeSeconds: -1), "expired");
        await AssertRejectedAsync(_issuer.Sign(claims => claims["sub"] = null), "The token");
        await AssertRejectedAsync("eyJ.not.json", "well-formed");
        await AssertRejectedAsync(SignRaw(json, new() { ["crit"] = new List<string> { "x" } }), "'crit'");
        await AssertRejectedAsync(SignRaw(json, new() { ["typ"] = "logout+jwt" }), "event");
        await AssertRejectedAsync(SignRaw(json, new() { ["typ"] = "application/Logout+JWT" }), "event");
        await AssertRejectedAsync(_issuer.Sign(claims => claims["events"] = new JsonObject()), "event");
        await AssertRejectedAsync(_issuer.Sign(claims => claims.Remove("aud")), "'aud'");
        await AssertRejectedAsync(SignRaw(json[..^1] + ""","nested":{"groups":"\ud800"}}""", []), "well-formed");
        await AssertRejectedAsync(SignRaw(json[..^1] + ""","groups":["\ud800"]}""", []), "well-formed");

        string SignRaw(string payload, Dictionary<string, object?> headers)
        {
            headers["alg"] = "ES256";
            var header = Base64UrlEncoder.Encode(JsonSerializer.Serialize(headers));
            var text = $"{header}.{Base64UrlEncoder.Encode(payload)}";
            return $"{text}.{JwtTokenUtilities.CreateEncodedSignature(text, new(_issuer.Key, "ES256"))}";
        }
    }

    [Fact]
    public async Task Same_subject_of_another_issuer_is_rejected_and_an_unbound_issuer_is_never_contacted()
    {
        await using var other = await TestIssuer.StartAsync(_cluster.Clock);

        await AssertRejectedAsync(other.Sign(), "issuer");
        Assert.Equal(0, other.RequestCount);

        var grace = Ada with { Issuer = other.Url, Value = "grace" };
        await _admin.Admin.UpdateUserAsync("root", new UserUpdate { Bind = grace });
        await AssertRejectedAsync(other.Sign(), "matches no user");
        await AssertRejectedAsync(other.Sign(claims => claims["iss"] = _issuer.Url), "not signed");
    }

    [Fact]
    public async Task Group_has_the_permissions_of_its_user_and_a_token_of_two_users_is_rejected()
    {
        await _admin.Admin.CreateUserAsync("staff", new UserOptions { Permissions = new() { Read = [""] } });
        await _admin.Admin.UpdateUserAsync(
            "staff",
            new UserUpdate { Bind = Ada with { Claim = "groups", Value = "staff" } }
        );
        var grace = _issuer.Sign(claims => (claims["sub"], claims["groups"]) = ("grace", new JsonArray("a", "staff")));

        await AssertAcceptedAsync(grace);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await _api.PostAsync("/v1/sequences/ids/next", ToHeader(grace))).Status
        );
        await AssertRejectedAsync(_issuer.Sign(claims => claims["groups"] = new JsonArray("staff")), "several users");
    }

    [Theory]
    [InlineData("roles", """{"roles":["other","1"]}""", true)]
    [InlineData("repository_id", """{"repository_id":"1"}""", true)]
    [InlineData("/realm_access/roles", """{"realm_access":{"roles":["1"]}}""", true)]
    [InlineData("https://example.com/roles", """{"https://example.com/roles":["1"]}""", true)]
    [InlineData("/kubernetes.io/a~1b~0/c", """{"kubernetes.io":{"a/b~":{"c":"1"}}}""", true)]
    [InlineData("roles", """{"Roles":"1","groups":"1","nested":{"roles":"1"}}""", false)]
    [InlineData("roles", """{"roles":[1,null,["1"],{"1":"1"},"1 2"]}""", false)]
    [InlineData("/a/b", """{"/a/b":"1","a/b":"1","a.b":"1","a":[{"b":"1"}]}""", false)]
    [InlineData("/a/b/c", """{"a":{"b/c":"1"},"a/b":{"c":"1"}}""", false)]
    [InlineData("email", """{"email":"1"}""", true)]
    [InlineData("email", """{"email":"1","email_verified":true}""", true)]
    [InlineData("email", """{"email":"1","email_verified":"true"}""", true)]
    [InlineData("email", """{"email":"1","email_verified":false}""", false)]
    [InlineData("email", """{"email_verified":"false","email":["1"]}""", false)]
    [InlineData("email", """{"email":"1","email_verified":0}""", false)]
    [InlineData("/profile/email", """{"profile":{"email":"1","email_verified":"False"}}""", false)]
    [InlineData("phone_number", """{"phone_number":"1","phone_number_verified":false}""", false)]
    [InlineData("roles", """{"roles":"1","email":"1","email_verified":false}""", true)]
    public async Task Binding_matches_a_string_in_exactly_its_claim(string claim, string json, bool matches)
    {
        await _admin.Admin.UpdateUserAsync(
            "root",
            new UserUpdate { Unbind = Ada, Bind = Ada with { Claim = claim, Value = "1" } }
        );
        var token = _issuer.Sign(claims =>
        {
            foreach (var (name, value) in JsonNode.Parse(json)!.AsObject())
            {
                claims[name] = value!.DeepClone();
            }
        });

        var response = await SendAsync(token);

        Assert.Equal(matches ? HttpStatusCode.OK : HttpStatusCode.Unauthorized, response.Status);
    }

    [Fact]
    public async Task Failing_issuer_causes_a_warning_and_counts_in_the_metric_until_it_recovers_or_is_unbound()
    {
        await using var other = await TestIssuer.StartAsync(_cluster.Clock);
        var identity = Ada with { Issuer = other.Url };
        Assert.Null((await _admin.Admin.UpdateUserAsync("root", new UserUpdate { Bind = Ada })).IssuerWarning);
        other.StatusCode = 503;

        var user = await _admin.Admin.UpdateUserAsync("root", new UserUpdate { Bind = identity });

        Assert.Contains(identity, user.Identities);
        Assert.Contains($"{other.Url}/.well-known/", user.IssuerWarning, StringComparison.Ordinal);
        await WaitForFailingIssuersAsync(1);

        other.StatusCode = 200;
        await AssertAcceptedAsync(other.Sign());
        await WaitForFailingIssuersAsync(0);

        other.StatusCode = 503;
        _cluster.Clock.Advance(JwtVerifier.RefreshInterval);
        await WaitForFailingIssuersAsync(1);

        await _admin.Admin.UpdateUserAsync("root", new UserUpdate { Unbind = identity });
        await WaitForFailingIssuersAsync(0);
    }

    [Fact]
    public async Task Binding_does_not_wait_for_a_silent_issuer()
    {
        await using var silent = await TestIssuer.StartAsync(_cluster.Clock);
        var release = new TaskCompletionSource();
        silent.Delay = release.Task;

        var bind = _admin.Admin.UpdateUserAsync("root", new UserUpdate { Bind = Ada with { Issuer = silent.Url } });
        await Eventually.TrueAsync("the member has asked the issuer", () => Task.FromResult(silent.RequestCount > 0));
        var user = await _cluster.Clock.RunUntilAsync(bind);

        release.SetResult();
        Assert.Contains("has not responded", user.IssuerWarning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("old", "new")]
    [InlineData("reused", "reused")]
    [InlineData("", "")]
    public async Task First_token_of_a_new_key_is_accepted_and_the_removed_key_is_rejected(string oldId, string newId)
    {
        _issuer.Key = TestIssuer.CreateKey();
        _issuer.Key.KeyId = oldId;
        var old = _issuer.Sign();
        await AssertAcceptedAsync(old);

        _issuer.Key = TestIssuer.CreateKey();
        _issuer.Key.KeyId = newId;

        await AssertAcceptedAsync(_issuer.Sign());
        await AssertRejectedAsync(old, "not signed");
    }

    [Fact]
    public async Task Removed_key_is_noticed_without_a_token_of_a_new_key()
    {
        var old = _issuer.Sign();
        await AssertAcceptedAsync(old);

        _issuer.Key = TestIssuer.CreateKey();
        _cluster.Clock.Advance(JwtVerifier.RefreshInterval);

        await Eventually.TrueAsync("the token is rejected", async () =>
            (await SendAsync(old)).Status == HttpStatusCode.Unauthorized
        );
    }

    [Fact]
    public async Task Expired_token_is_reported_as_expired_to_an_address_with_too_many_failures()
    {
        var expired = ToHeader(_issuer.Sign(lifetimeSeconds: -1));
        var requests = Enumerable
            .Range(0, 2 * AuthenticationThrottle.MaxFailureBurstPerAddress)
            .Select(_ => _api.SendAsync("GET", "/v1/current-user", headers: expired));

        var responses = await _cluster.Clock.RunUntilAsync(Task.WhenAll(requests));

        Assert.All(responses, response => Assert.Equal(HttpStatusCode.Unauthorized, response.Status));
    }

    [Fact]
    public async Task Known_keys_and_static_tokens_work_while_the_issuer_is_down()
    {
        await AssertAcceptedAsync(_issuer.Sign());
        _issuer.StatusCode = 503;

        var unknown = await SendAsync(_issuer.Sign(credentials: new(TestIssuer.CreateKey(), "ES256")));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, unknown.Status);
        await AssertAcceptedAsync(_issuer.Sign(claims => claims["jti"] = "new"));
        await AssertAcceptedAsync(AdminToken);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"keys":[]}""")]
    [InlineData("""{"keys":[{"kty":"oct","kid":"shared","k":"c2VjcmV0"}]}""")]
    public async Task Known_keys_work_while_the_issuer_publishes_no_usable_key(string keySet)
    {
        await AssertAcceptedAsync(_issuer.Sign());
        _issuer.KeySet = keySet;

        var unknown = await SendAsync(_issuer.Sign(credentials: new(TestIssuer.CreateKey(), "ES256")));

        await AssertAcceptedAsync(_issuer.Sign(claims => claims["jti"] = "new"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, unknown.Status);
    }

    [Fact]
    public async Task Forged_tokens_cause_one_fetch_in_each_interval()
    {
        var start = _cluster.Clock.Elapsed;
        var earlierRequests = _issuer.RequestCount;
        var forged = Enumerable
            .Range(0, 40)
            .Select(_ => _issuer.Sign(credentials: new(TestIssuer.CreateKey(), "ES256")));

        var responses = await _cluster.Clock.RunUntilAsync(
            Task.WhenAll(forged.Select(token => _api.SendAsync("GET", "/v1/current-user", headers: ToHeader(token))))
        );

        Assert.DoesNotContain(responses, response => response.Status == HttpStatusCode.OK);
        var allowedFetches = 1 + (int)((_cluster.Clock.Elapsed - start) / IssuerKeys.MinFetchInterval);
        Assert.InRange(_issuer.RequestCount - earlierRequests, 1, 2 * allowedFetches);
    }

    [Fact]
    public async Task Idle_streams_close_when_their_token_expires()
    {
        await AssertAcceptedAsync(_issuer.Sign()); // Otherwise, the second stream could wait for another fetch.
        await _api.SendAsync("POST", "/v1/topics/news/messages", "hello", "text/plain", ToHeader(AdminToken));
        using var channel = GrpcChannel.ForAddress(_api.BaseAddress);
        var headers = new Metadata { { "authorization", $"Bearer {_issuer.Sign(lifetimeSeconds: 30)}" } };
        using var watch = new V1.TopicService.TopicServiceClient(channel).WatchTopic(
            new()
            {
                Name = "news",
                Start = new() { Oldest = true },
            },
            headers
        );
        using var requests = new V1.SessionService.SessionServiceClient(channel).Execute(headers);
        await requests.RequestStream.WriteAsync(
            new() { Items = { new V1.RequestItem { Next = new() { Name = "ids" } } } }
        );
        var firstReplies = Task.WhenAll(watch.ResponseStream.MoveNext(), requests.ResponseStream.MoveNext());
        Assert.DoesNotContain(false, await firstReplies.WaitAsync(Eventually.DefaultTimeout));

        _cluster.Clock.Advance(TimeSpan.FromSeconds(30));

        Task[] streams =
        [
            watch.ResponseStream.ReadAllAsync().CountAsync().AsTask(),
            requests.ResponseStream.MoveNext(),
        ];
        foreach (var stream in streams)
        {
            var failure = await Assert.ThrowsAsync<RpcException>(() => _cluster.Clock.RunUntilAsync(stream));
            Assert.Equal(StatusCode.Unauthenticated, failure.StatusCode);
        }
    }

    [Theory]
    [InlineData("http://example.com")]
    [InlineData("file:///etc/passwd")]
    [InlineData("https://example.com/?tenant=1")]
    public async Task Issuer_must_be_an_https_URL(string issuer)
    {
        var update = new UserUpdate { Bind = Ada with { Issuer = issuer } };

        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            _admin.Admin.UpdateUserAsync("root", update)
        );

        Assert.Equal(OrdoErrorCode.Invalid, rejection.ErrorCode);
    }

    private static (string, string) ToHeader(string token) => ("Authorization", $"Bearer {token}");

    /// <summary>The clock stops at the end of the pause between fetches, so a slow fetch cannot time out.</summary>
    private async Task<TestHttpResponse> SendAsync(string token)
    {
        var response = _api.SendAsync("GET", "/v1/current-user", headers: ToHeader(token));
        var limit = _cluster.Clock.Elapsed + IssuerKeys.MinFetchInterval + TimeSpan.FromSeconds(1);
        await _cluster.Clock.AdvanceUntilAsync(
            "the pause is over",
            () => Task.FromResult(response.IsCompleted || _cluster.Clock.Elapsed >= limit),
            TestClockExtensions.ShortStep
        );
        return await response.WaitAsync(Eventually.DefaultTimeout);
    }

    /// <summary>The clock runs meanwhile, because a fetch may have to wait for the pause after the last one.</summary>
    private Task WaitForFailingIssuersAsync(int count) =>
        _cluster.Clock.AdvanceUntilAsync(
            $"{count} issuers are failing",
            async () =>
            {
                var metrics = await _api.SendAsync("GET", "/metrics", headers: ToHeader(AdminToken));
                return metrics.BodyText.Contains($"ordo_issuers_failing{{}} {count}", StringComparison.Ordinal);
            },
            TestClockExtensions.ShortStep
        );

    private async Task AssertAcceptedAsync(string token)
    {
        var response = await SendAsync(token);
        Assert.True(response.Status == HttpStatusCode.OK, response.BodyText);
    }

    private async Task AssertRejectedAsync(string token, string reason)
    {
        var response = await SendAsync(token);
        Assert.Equal(HttpStatusCode.Unauthorized, response.Status);
        Assert.Contains(reason, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
    }
}
