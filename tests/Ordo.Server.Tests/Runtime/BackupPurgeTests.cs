using System.Text;
using Ordo.Client;
using Ordo.Replication;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;
using TopicRetention = Ordo.Client.TopicRetention;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Searches the backups of a member with a real disk for the data that was deleted.</summary>
[Tier(TestTier.Integration)]
public sealed class BackupPurgeTests : IAsyncDisposable
{
    private static readonly string[] Kept = ["kept-message", "message-after-the-trim", "kept-entry"];
    private static readonly string[] DeletedMessages = ["deleted-message", "trimmed-message", "expired-message"];
    private static readonly string[] All = [.. Kept, .. DeletedMessages, "trimmed-entry"];
    private static readonly TimeSpan ScrubInterval = TimeSpan.FromSeconds(2);

    private readonly TemporaryFolder _folder = new();
    private readonly TestClock _clock = new();
    private MemberHost _host = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backup_of_an_idle_member_lacks_what_was_deleted_a_day_ago(bool restarts)
    {
        DataDirectories.InitializeCluster(new Dictionary<int, string> { [1] = _folder["data"] });
        await StartAsync();
        await WriteAsync();
        Assert.Equal(All, await SearchBackupAsync());
        _clock.Advance(TimeSpan.FromHours(1));

        var deletedAt = _clock.GetUtcNow();
        await DeleteAsync();

        // The deleted messages are too few for a rewrite that only frees space.
        Assert.Superset(DeletedMessages.ToHashSet(), (await SearchBackupAsync()).ToHashSet());
        if (restarts)
        {
            await StopAsync();
            _clock.Advance(TimeSpan.FromHours(20));
            await StartAsync();
        }

        // After the restart, the member has only an hour, which is less than the time between two purges.
        _clock.SetUtcNow(deletedAt + TimeSpan.FromHours(23));
        await _clock.AdvanceUntilAsync(
            "the backup has only the retained data",
            async () => (await SearchBackupAsync()).SequenceEqual(Kept),
            ScrubInterval
        );
        Assert.InRange(_clock.GetUtcNow() - deletedAt, TimeSpan.Zero, TimeSpan.FromDays(1));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }

    private async Task StartAsync()
    {
        var options = new OrdoMemberOptions
        {
            MemberId = 1,
            Clock = _clock,
            Members = [new ClusterFileMember(1, "127.0.0.1", ApiPort: 0, PeerPort: 0, _folder["data"])],
            DataDirectory = _folder["data"],
        };
        _host = new MemberHost(options, new RecordingLogger(), new PosixDisk(_folder["data"]));
        _host.Start();
        await _host.StartupFinishedTask.WaitOrTimeoutAsync();
    }

    private async Task StopAsync()
    {
        await _clock.RunUntilAsync(_host.StopAsync());
        await _host.DisposeAsync();
    }

    private OrdoClient Connect()
    {
        var transport = new InProcessTransport();
        transport.Attach(_host, Eventually.DefaultTimeout);
        var settings = InProcessTransport.CreateClientSettings(Eventually.DefaultTimeout, TimeProvider.System);
        return new OrdoClient(settings, transport);
    }

    private async Task WriteAsync()
    {
        await using var client = Connect();
        var retention = new TopicRetention { MaxAge = TimeSpan.FromHours(2) };
        await client.GetTopic("expiring").CreateAsync(new TopicOptions { Retention = retention }, Token);
        await PublishAsync("expiring", "expired-message");
        await PublishAsync("kept", "kept-message", sizeBytes: 500_000);
        await PublishAsync("deleted", "deleted-message");
        await PublishAsync("trimmed", "trimmed-message", sizeBytes: 70_000); // It fills a segment.
        await PublishAsync("trimmed", "message-after-the-trim");

        var invoices = client.GetSequence("invoices");
        await invoices.CreateAsync(new SequenceOptions { Format = "{yyyy}-{id}", Period = NumberPeriod.Year }, Token);
        await invoices.NextNumberAsync(new DateOnly(2029, 12, 31), null, reference: "trimmed-entry", Token);
        await invoices.NextNumberAsync(new DateOnly(2030, 1, 1), null, reference: "kept-entry", Token);

        async Task PublishAsync(string topic, string text, int sizeBytes = 0)
        {
            var message = new NewMessage(Encoding.UTF8.GetBytes(text.PadRight(sizeBytes)));
            await client.GetTopic(topic).PublishAsync(message, cancellationToken: Token);
        }
    }

    private async Task DeleteAsync()
    {
        await using var client = Connect();
        Assert.True(await client.GetTopic("deleted").DeleteAsync(Token));
        await client.GetTopic("trimmed").TrimAsync(before: 2, Token);
        await client.GetSequence("invoices").ClosePeriodAsync("2029", Token);
        Assert.Equal(1, await client.GetSequence("invoices").TrimAsync("2029", Token));

        _clock.Advance(TimeSpan.FromHours(1));
        await _clock.AdvanceUntilAsync(
            "the message has expired",
            async () => (await client.GetTopic("expiring").GetAsync(cancellationToken: Token))!.FirstOffset == 2,
            TimeSpan.FromSeconds(10)
        );
    }

    /// <summary>Returns those of <see cref="All"/> that a new backup contains.</summary>
    private async Task<List<string>> SearchBackupAsync()
    {
        Assert.True(await _host.Backups!.TrySaveSnapshotAsync(Token).WaitOrTimeoutAsync());
        using var archive = new MemoryStream();
        _host.Backups.Write(_host.ClusterId, _host.Id, _clock.GetUtcNow(), [], bytes => archive.Write(bytes.Span));
        archive.Position = 0;

        // The records are compressed, so read them through the store. It returns deleted items too.
        using var folder = new TemporaryFolder();
        using var import = new SnapshotImport(new PosixDisk(folder.Path), DataDirectories.OpenHistoryStore);
        var store = BackupArchive.Open(archive).Load(import).History.Store!;
        var items = Enum.GetValues<HistoryTable>().SelectMany(store.ReadAll);
        List<ReadOnlyMemory<byte>> contents = [archive.ToArray(), .. items.Select(item => item.Value)];
        return [.. All.Where(text => contents.Exists(bytes => bytes.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0))];
    }
}
