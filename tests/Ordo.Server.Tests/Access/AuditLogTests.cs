using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Server.Embedded;
using Ordo.Server.Features;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.Runtime;
using Ordo.Server.Tests.ZooKeeper.Hosting;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.Access;

[Kind(TestKind.RealTime)]
public sealed class AuditLogTests
{
    private static readonly (string, string) Root = ("Authorization", "Bearer token-of-root");
    private static readonly (string, string) App = ("Authorization", "Bearer token-of-app");

    [Fact]
    public void Every_operation_for_admins_is_audited_unless_it_only_gets_or_lists() =>
        Assert.All(
            OperationCatalog.All.Where(operation =>
                operation.Permission == Permission.Admin
                && !operation.Rpc.Name.StartsWith("List", StringComparison.Ordinal)
                && !operation.Rpc.Name.StartsWith("Get", StringComparison.Ordinal)
            ),
            operation =>
                Assert.NotNull(operation.Audit?.Invoke(FieldBinder.CreateMessage(operation.Rpc.InputType), null))
        );

    [Fact]
    public async Task Every_front_end_records_the_user_and_the_outcome_of_administrative_actions_only()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var member = await StartWithUsersAsync();
        await using var grpc = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [member.Api.BaseAddress.Authority],
                Token = "token-of-root",
                Timeout = Eventually.DefaultTimeout,
                StallTimeout = Eventually.DefaultTimeout,
            }
        );
        var embedded = new Protocol.V1.SequenceService.SequenceServiceClient(
            new InProcessCallInvoker(member.Server.MemberHost, Eventually.DefaultTimeout)
        );
        var zooKeeper = await member.ConnectAsAsync("app");

        await member.Api.PostAsync("/v1/sequences/a/next", Root);
        await member.Api.DeleteAsync("/v1/sequences/a", App);
        await member.Api.DeleteAsync("/v1/sequences/a", Root);
        await grpc.GetSequence("a").DeleteAsync(cancellation);
        await grpc.Admin.BackupAsync(Stream.Null, cancellationToken: cancellation);
        await embedded.CreateSequenceAsync(new() { Name = "b" }, cancellationToken: cancellation);
        await member.Api.PutAsync("/v1/nodes/config", "", Root);
        await zooKeeper.SucceedsAsync(Create("/app"), SetAcl("/app", [Acl.World()]));
        await member.Log.WaitForMessageAsync(LogLevel.Information, "updateAcl /app");

        Assert.Equal(
            [
                "user=app action=DeleteSequence outcome=forbidden api=http",
                "user=root action=DeleteSequence outcome=ok api=http",
                "user=root action=DeleteSequence outcome=sequence-not-found api=grpc",
                "user=root action=Backup outcome=ok api=grpc",
                "user=(application) action=CreateSequence outcome=ok api=embedded",
                "user=root action=CreateNode outcome=ok api=http",
                "user=app action=Commit outcome=ok api=zookeeper",
            ],
            GetEntries(member).Select(entry => string.Join(' ', entry.Split(' ')[1..5]))
        );
    }

    [Fact]
    public async Task Interventions_in_consumers_and_reservations_are_recorded_but_progress_is_not()
    {
        const string Consumer = "/v1/topics/a/consumers/c";
        await using var member = await StartWithUsersAsync();
        await member.Api.SendAsync("POST", "/v1/topics/a/messages", "one", headers: App);
        await member.Api.PutAsync(Consumer, "{}", App);
        var ackId = (await member.Api.SendAsync("GET", $"{Consumer}/messages", headers: App)).BodyJson["ackId"];
        await member.Api.SendAsync("POST", $"{Consumer}/acknowledge", $$"""{"ackId":"{{ackId}}"}""", headers: App);
        await member.Api.SendAsync("PATCH", Consumer, """{"start":{"last":1}}""", headers: App);
        await member.Api.PostAsync($"{Consumer}/replay", App);
        await member.Api.DeleteAsync(Consumer, App);
        await member.Api.DeleteAsync("/v1/locks/job/reservations", App);

        Assert.Equal(
            [
                "action=UpdateConsumer outcome=ok",
                "action=Replay outcome=not-found",
                "action=DeleteConsumer outcome=ok",
                "action=DeleteLockReservations outcome=forbidden",
            ],
            GetEntries(member).Select(entry => string.Join(' ', entry.Split(' ')[2..4]))
        );
    }

    [Fact]
    public async Task Entries_hide_token_hashes_escape_text_and_name_an_admin_who_deletes_their_own_user()
    {
        await using var member = await StartWithUsersAsync();
        await TestUsers.CreateUserAndGetAuthHeaderAsync(member.Api, "next", "admin", Root);
        await member.Api.SendAsync("POST", "/v1/sequences/a/void", """{"id":1,"reason":"\"\nuser=x"}""", headers: Root);
        await member.Api.DeleteAsync("/v1/users/root", Root);

        Assert.Collection(
            GetEntries(member),
            created => Assert.Matches("""target="next" .*tokenSha256\W+\(new\).*admin""", created),
            voided => Assert.Contains("""\\\"\\nuser=x""", voided, StringComparison.Ordinal),
            deleted => Assert.Contains("user=root action=DeleteUser outcome=ok", deleted, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Padded_request_is_rejected_and_not_formatted()
    {
        await using var member = await StartWithUsersAsync();
        var topics = new Protocol.V1.TopicService.TopicServiceClient(
            new InProcessCallInvoker(member.Server.MemberHost, Eventually.DefaultTimeout)
        );
        var request = new Protocol.V1.UpdateTopicRequest
        {
            Name = "t",
            Clear = { Enumerable.Repeat(Protocol.V1.RetentionLimit.MaxAge, 10_000) },
        };

        await Assert.ThrowsAsync<global::Grpc.Core.RpcException>(async () =>
            await topics.UpdateTopicAsync(request, cancellationToken: TestContext.Current.CancellationToken)
        );

        Assert.Matches(@"outcome=invalid .*\(too large\)", Assert.Single(GetEntries(member)));
    }

    [Fact]
    public async Task Only_rejected_requests_are_truncated_and_limited_for_each_user()
    {
        using var logger = new RecordingLogger();
        var time = new TestClock();
        var log = new AuditLog(logger, member: 1, time);
        var subject = new AuditSubject("a", new string('x', 100_000) + "end");
        var rejected = new AuditEntry(
            "app",
            "Commit",
            subject,
            "forbidden",
            MayHaveTakenEffect: false,
            "http",
            Address: null
        );

        await Task.WhenAll(Enumerable.Repeat(rejected, 100).Select(log.WriteAsync));
        await log.WriteAsync(rejected with { User = "other" });
        await log.WriteAsync(rejected with { Outcome = "ok", MayHaveTakenEffect = true });
        time.Advance(TimeSpan.FromSeconds(1));
        await log.WriteAsync(rejected);

        var lines = logger.GetMessages(LogLevel.Information);
        Assert.Equal(14, lines.Count);
        Assert.Contains("not recorded", lines[10], StringComparison.Ordinal);
        Assert.EndsWith("end\"", Assert.Single(lines, line => line.Length > 400), StringComparison.Ordinal);
    }

    private static IEnumerable<string> GetEntries(ZooKeeperMember member) =>
        member
            .Log.GetMessages(LogLevel.Information)
            .Where(line => line.StartsWith("Audit: ", StringComparison.Ordinal));

    private static async Task<ZooKeeperMember> StartWithUsersAsync()
    {
        var member = await ZooKeeperMember.StartAsync();
        await member.SetUserAsync("root", Permission.Admin);
        await member.SetUserAsync("app", Permission.Write);
        return member;
    }
}
