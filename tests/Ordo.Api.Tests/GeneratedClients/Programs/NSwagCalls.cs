// Calls every operation through the client that NSwag generates. Argument: the URL of a new cluster's only member.
// NSwag makes no parameter optional. The nulls stand for query parameters and headers that are not sent.
using System.Security.Cryptography;
using System.Text;
using ApiSdk;
using Xunit;

var http = new HttpClient(new ExchangePrinter());
var api = new Client(http) { BaseUrl = args[0] };
await CallClusterAsync();
await CallSequencesAsync();
await CallRegistersAsync();
await CallSessionsAsync();
await CallTopicsAsync();
await CallConsumersAsync();
await CallLocksAsync();
await CallTreeAsync();
await CallUsersAsync();

async Task CallClusterAsync()
{
    Assert.Equal("live", (await api.CheckLivenessAsync()).Status);
    Assert.Equal("ready", (await api.CheckReadinessAsync()).Status);
    Assert.Contains("ordo_", await api.GetMetricsAsync());
    var member = Assert.Single((await api.GetClusterAsync()).Members);
    Assert.Equal(MemberRole.Leader, member.Role);
    Assert.Equal(member.Id, (await api.TransferLeaderAsync(new() { MemberId = member.Id })).Leader);
    Assert.True((await api.GetQuotasAsync(ReadLevel.Local)).Disk.Bytes > 0);
    var settings = await api.GetSettingsAsync();
    await api.UpdateSettingsAsync(null, null, null, new() { AutoCreateSequences = settings.AutoCreateSequences });
    Assert.NotEmpty(Read(await api.BackupAsync(null, null)));
    await api.ConfirmBackupAsync();

    await AssertRejectedAsync("already-initialized", api.InitializeClusterAsync(new()));
    await AssertRejectedAsync("invalid", api.AddMemberAsync(new() { PeerAddress = "no port" }));
    await AssertRejectedAsync("rejected", api.PromoteMemberAsync(9));
    await AssertRejectedAsync("rejected", api.ReplaceMemberAsync(9));
    await AssertRejectedAsync("rejected", api.RemoveMemberAsync(member.Id));
}

async Task CallSequencesAsync()
{
    const long Start = (1L << 53) + 1;
    var created = await api.CreateSequenceAsync("ids", null, null, null, null, new() { Start = Start });
    var again = new CreateSequenceBody { Start = created.Start, KeyRetention = created.KeyRetention };
    Assert.True((await api.CreateSequenceAsync("ids", null, null, null, null, again)).AlreadyExisted);
    var first = await api.NextAsync("ids", null, null, null, null, null, body: null);
    Assert.Equal((Start, null, null), (first.First, first.Step, first.Replayed));
    var keyed = await api.NextAsync("ids", "order/1", null, null, null, null, new() { Count = 2 });
    Assert.Equal(keyed.Last, (await api.GetIdempotencyKeyAsync("ids", "order/1", null)).Last);
    await api.ExpireSequenceKeysAsync("ids", null, null, null, null);
    await api.UpdateSequenceAsync("ids", null, null, null, null, new() { KeyRetention = "1h" });
    Assert.Equal("3600s", (await api.GetSequenceAsync("ids", null)).KeyRetention);
    Assert.False(
        (await api.AdvanceSequenceAsync("ids", null, null, null, null, new() { AfterId = keyed.Last })).Changed
    );
    Assert.Equal(5, (await api.PreviewAdvanceAsync("ids", null, afterId: keyed.Last + 5, null)).SkippedCount);
    var resume = await api.PreviewResumeAsync("ids", new() { Used = new() { Numbers = [$"{keyed.Last + 5}", "x"] } });
    Assert.Equal(5, Assert.Single(resume.Counters).Ahead);
    await api.ResumeSequenceAsync(
        "ids",
        null,
        null,
        null,
        null,
        new() { Used = new() { Numbers = [$"{keyed.Last}"] } }
    );
    await api.ResumeNewNamesAsync(null, null, null, new() { AllSequencesCreated = true });

    await api.NextAsync("more", null, null, null, null, null, new());
    var page = await api.ListSequencesAsync(null, limit: 1, null, null, null, null, null, null);
    Assert.Equal(
        "more",
        (await api.ListSequencesAsync(page.NextAfter, null, null, null, null, null, null, null)).Sequences.Single().Name
    );
    await api.DeleteSequenceAsync("ids", null, null, null, null, null, null, null);
    await AssertRejectedAsync("sequence-not-found", api.GetSequenceAsync("ids", null));
}

async Task CallRegistersAsync()
{
    var settings = new CreateSequenceBody
    {
        Format = "{yyyy}/{id}",
        Period = NumberPeriod.Year,
        PeriodStartIds = new Dictionary<string, long> { ["2026"] = 7 },
    };
    await api.CreateSequenceAsync("invoices", null, null, null, null, settings);
    using var file = new MemoryStream("2026/7\n"u8.ToArray());
    var check = await api.CheckNumbersAsync("invoices", null, null, null, null, null, null, file);
    Assert.Equal("2026/7", check.Differences.Single().Number);
    var preview = await api.PreviewNumberAsync("invoices", "2026-12-31", null, null);
    var issued = await api.NextAsync("invoices", null, null, null, null, null, new() { Date = preview.Date });
    Assert.Equal("2026/7", issued.Number);
    await api.VoidNumberAsync("invoices", null, null, null, null, new() { Number = issued.Number, Reason = "Typo" });
    var page = await api.ListEntriesAsync(
        "invoices",
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null
    );
    var period = page.Entries.Single().Period;
    Assert.Equal(1, (await api.GetPeriodAsync("invoices", period, null, null, null)).Counters.Single().VoidedCount);
    Assert.Equal("Numbers", (await api.GetReportAsync("invoices", period, null)).Sections.First().Title);
    var history = await api.ListAuditRecordsAsync(null, null, name: "invoices", null, null, null, null);
    Assert.Equal("Typo", history.Records.Last().Details["reason"]);
    await api.ClosePeriodAsync("invoices", period, null, null, null, null);
    Assert.NotNull((await api.GetSequenceAsync("invoices", null)).Register.Periods.Single().ClosedAt);
    await api.ReopenPeriodAsync("invoices", period, null, null, null, null);
    await api.ClosePeriodsAsync("invoices", null, null, null, null, new() { ThroughPeriod = period });
    var trim = new TrimRegisterBody { ThroughPeriod = period };
    Assert.Equal(1, (await api.TrimRegisterAsync("invoices", null, null, null, null, trim)).PeriodCount);
}

async Task CallSessionsAsync()
{
    var session = await api.CreateSessionAsync();
    for (var attempt = 0; attempt < 2; attempt++)
    {
        Assert.Equal(1, (await api.NextAsync("once", null, null, session.Id, 1, 1, new())).First);
    }

    var group = new NextGroupBody { Requests = [new() { IdempotencyKey = "a" }, new() { IdempotencyKey = "a b" }] };
    var results = (await api.NextGroupAsync("once", session.Id, 2, 1, group)).Results;
    Assert.Equal(2, results.First().Next.First);
    Assert.Equal("invalid", results.Last().Problem.Code);

    await api.AcknowledgeResponsesAsync(session.Id, new() { LowestPending = 2 });
    await api.DeleteSessionAsync(session.Id);
}

async Task CallTopicsAsync()
{
    var retention = new TopicRetention { MaxMessages = 100, MaxBytes = 9000 };
    var topic = await api.CreateTopicAsync("log", null, null, null, null, new() { Retention = retention });
    await api.CreateTopicAsync("log", null, null, null, null, new() { Retention = topic.Retention });
    var update = new UpdateTopicBody
    {
        Retention = new() { MaxAge = "1h" },
        Clear = [RetentionLimit.MaxBytes],
    };
    await api.UpdateTopicAsync("log", null, null, null, null, update);
    var kept = (await api.GetTopicAsync("log", null)).Retention;
    Assert.Equal((100, null, "3600s"), (kept.MaxMessages, kept.MaxBytes, kept.MaxAge));

    await api.PublishAsync("log", null, null, null, null, null, new() { Messages = [new() { Data = "text" }] });
    var raw = await api.PublishBodyAsync("log", null, null, null, null, null, null, null, new MemoryStream([0xFF]));
    var page = await api.ReadMessagesAsync("log", raw.First, null, null, null, topic.Id, null, null, null);
    var message = page.Messages.Single();
    Assert.Equal([0xFF], message.DataBase64);
    using (
        var events = await api.WatchTopicAsync(
            "log",
            null,
            null,
            since: $"{message.PublishedAt:O}",
            null,
            null,
            null,
            null
        )
    )
    {
        Assert.StartsWith($"id: {topic.Id}-", await new StreamReader(events.Stream).ReadLineAsync());
    }

    await api.ExpireTopicKeysAsync("log", null, null, null, null);
    await api.TrimTopicAsync("log", null, null, null, null, new() { Before = page.NextOffset, TopicId = page.TopicId });
    Assert.Single((await api.ListTopicsAsync(null, null, null, null, null)).Topics);
    await api.DeleteTopicAsync("log", null, null, null, null);
}

async Task CallConsumersAsync()
{
    await api.PublishAsync(
        "orders",
        null,
        null,
        null,
        null,
        null,
        new() { Messages = [new() { DataBase64 = [0] }, new()] }
    );
    await api.CreateConsumerAsync("orders", "billing", null, null, null, null, new());
    var page = await api.FetchMessagesAsync("orders", "billing", null, null, null);
    var first = page.Messages.First();
    await api.RecordAttemptsAsync(
        "orders",
        "billing",
        null,
        null,
        null,
        null,
        new() { AckId = first.AckId, Attempts = 1 }
    );
    await api.DeadLetterAsync(
        "orders",
        "billing",
        null,
        new()
        {
            AckId = first.AckId,
            Attempts = 1,
            DeadLetterTopic = "failed",
        }
    );
    await api.AcknowledgeAsync("orders", "billing", null, new() { AckId = page.AckId });
    Assert.Equal(3, (await api.GetConsumerAsync("orders", "billing")).NextOffset);
    Assert.True((await api.ReplayAsync("orders", "billing", null, null, null, null, new())).Replaying);
    await api.UpdateConsumerAsync(
        "orders",
        "billing",
        null,
        null,
        null,
        null,
        new() { Start = new() { Since = first.PublishedAt } }
    );
    Assert.Equal(1, (await api.ListConsumersAsync("orders", null, null)).Consumers.Single().NextOffset);
    await api.DeleteConsumerAsync("orders", "billing", null, null, null, null);
}

async Task CallLocksAsync()
{
    var lease = await api.CreateLeaseAsync(new() { Ttl = "1h" });
    var waiter = await api.CreateLeaseAsync(new() { Ttl = (await api.KeepAliveAsync(lease.Id)).Ttl });
    Assert.Equal([lease.Id], (await api.BatchKeepAliveAsync(new() { Ids = [lease.Id] })).RenewedIds);
    Assert.Equal(2, (await api.ListLeasesAsync(null, null)).Leases.Count);

    var grant = await api.AcquireLockAsync("job", null, new() { LeaseId = lease.Id });
    Assert.Null((await api.AcquireLockAsync("job", null, new() { LeaseId = waiter.Id, Enqueue = true })).Token);
    Assert.Equal(1, (await api.GetLeaseAsync(lease.Id)).LockCount);
    Assert.Equal(grant.Token, (await api.GetLockAsync("job", null)).Holders.Single().Token);
    Assert.Single((await api.ListLocksAsync(null, null, null, null, null)).Locks);
    await api.ReleaseLockAsync("job", $"job={grant.Token}", null, null, null, new() { LeaseId = lease.Id });
    var holder = (await api.WatchLockAsync("job", [grant.Token.Value], null)).Holders.Single();
    Assert.Equal(holder.Token, (await api.GetLockGrantAsync("job", holder.LeaseId, null)).Token);
    await api.DeleteLockReservationsAsync("job", null, null, null, null);
    await api.DeleteLeaseAsync(lease.Id);
    await api.RevokeLeaseAsync(waiter.Id);
}

async Task CallTreeAsync()
{
    var path = (await api.CreateNodeAsync("/app", null, null, null, null, new() { Data = "one" })).Path;
    var node = await api.GetNodeAsync(path, null);
    await api.UpdateNodeAsync(
        path,
        null,
        null,
        null,
        null,
        new() { Data = "two", ExpectedVersion = node.Metadata.Version }
    );

    // This would fail if the client sent 0 for the expected version.
    await api.UpdateNodeAsync(path, null, null, null, null, new() { Data = "three" });
    await api.UpdateNodeAclAsync(path, null, null, null, null, new() { Acl = node.Acl });
    var child = await api.CreateSequentialNodeAsync("/app/50% ü-", null, null, null, null, new());
    Assert.Null((await api.GetNodeAsync(child.Path, NodeView.Metadata)).Data);
    Assert.Equal(["50% ü-0000000000"], (await api.ListChildrenAsync(path, null, null, null)).Children);
    Assert.Equal(2, (await api.GetSubtreeAsync(path)).Nodes.Count);
    Assert.Equal(
        NodeChangeKind.Updated,
        (await api.WatchNodeAsync(path, true, node.Position, null)).Changes.First().Kind
    );
    await api.CommitAsync(
        null,
        null,
        null,
        null,
        new() { Operations = [new() { Delete = new() { Path = child.Path } }] }
    );
    await api.DeleteNodeAsync(path, null, null, null, null, null);
}

async Task CallUsersAsync()
{
    Assert.Null((await api.GetCurrentUserAsync()).User);
    var token = RandomNumberGenerator.GetHexString(64);
    var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
    var root = await api.CreateUserAsync(
        "root",
        null,
        null,
        null,
        new()
        {
            TokenSha256 = hash,
            Permissions = new() { Admin = [""] },
        }
    );
    await AssertRejectedAsync("unauthenticated", api.GetCurrentUserAsync());
    http.DefaultRequestHeaders.Authorization = new("Bearer", token);

    await api.UpdateUserAsync("root", null, null, null, new() { QuotaPercent = 50 });
    Assert.Equal([""], (await api.GetUserAsync("root")).Permissions.Admin);
    Assert.Equal(
        50,
        (await api.UpdateUserAsync("root", null, null, null, new() { Permissions = root.Permissions })).QuotaPercent
    );
    await api.CreateUserAsync("other", null, null, null, new() { Permissions = root.Permissions });
    await api.DeleteUserAsync("other", null, null, null);
    Assert.Single((await api.ListUsersAsync(null, null)).Users);
}

static string Read(FileResponse file) => new StreamReader(file.Stream).ReadToEnd();

static async Task AssertRejectedAsync(string code, Task call)
{
    var problem = (await Assert.ThrowsAsync<ApiException<Problem>>(() => call)).Result;
    Assert.Equal((code, FailureKind.Rejected), (problem.Code, problem.Kind));
}
