using Ordo.Primitives;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Tests how the worker stores the files in a stream of records.</summary>
public sealed class IncomingFileWorkerTests : IDisposable
{
    private static readonly byte[] FileContent = [.. Enumerable.Range(0, 100).Select(i => (byte)i)];

    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public void Reserves_disk_space_only_for_the_remaining_bytes()
    {
        var inbox = OpenInbox();
        using var file = IncomingFile.TryCreateAndReserveSpace(
            inbox,
            new PartialFileLocks(),
            new FileOffer(0, "a", 100, 0),
            () => false,
            out _,
            out _
        )!;
        Assert.Equal(100, inbox.DiskSpaceTracker.ReservedBytes);
        file.BeginWriting(0);
        file.Write(new byte[60]);
        Assert.Equal(40, inbox.DiskSpaceTracker.ReservedBytes);
        file.Dispose();
        Assert.Equal(0, inbox.DiskSpaceTracker.ReservedBytes);
    }

    [Fact]
    public void Reserves_the_full_size_when_a_resumable_file_restarts_from_zero()
    {
        var inbox = OpenInbox();
        var offer = new FileOffer(0, "a", 2 * FileOffer.MinResumableSize, 0);
        File.WriteAllBytes(
            inbox.GetPartialFilePath("a", IncomingFile.ComputeIdentityHash(new FileIdentity("a", offer.Size, 0))),
            new byte[1_000]
        );
        using var file = IncomingFile.TryCreateAndReserveSpace(
            inbox,
            new PartialFileLocks(),
            offer,
            () => false,
            out _,
            out _
        )!;
        file.LoadAndHashPartialFile();
        Assert.Equal(1_000, file.ResumeOffset);
        Assert.Equal(offer.Size - 1_000, inbox.DiskSpaceTracker.ReservedBytes);
        file.BeginWriting(0);
        Assert.Equal(offer.Size, inbox.DiskSpaceTracker.ReservedBytes);
    }

    [Fact]
    public void Rejects_an_unusable_path_before_its_content_and_continues()
    {
        File.WriteAllText(_tempFolder["docs"], "a file");
        using var session = new IncomingFileWorkerHarness(OpenInbox());
        session.RecordWriter.Write(new FileOffer(0, "docs/a", FileContent.Length, 0));
        session.RecordWriter.Write(new BeginFileRecord(0, StartOffset: 0));
        Assert.Equal(FileReplyKind.Rejected, session.ReadReply().Kind);
        session.RecordWriter.Write(new FileOffer(1, "b/c", FileContent.Length, 0));
        session.WriteFileContentRecords(1, FileContent);
        Assert.Equal(FileReplyKind.Stored, session.ReadReply().Kind);
        Assert.Equal(["b", "docs"], _tempFolder.FileAndFolderNames);
    }

    [Fact]
    public void Rejection_does_not_reveal_the_inbox_path_to_the_sender()
    {
        var inbox = Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder["gone"]));
        Directory.Delete(_tempFolder["gone"]);
        using var session = new IncomingFileWorkerHarness(inbox);
        session.RecordWriter.Write(new FileOffer(0, "a", FileContent.Length, 0));
        Assert.Equal("the target directory is unavailable", session.ReadReply().NameSuffixOrReason);
        Assert.Contains(session.ErrorLines, line =>
            line.Contains("cannot access the target directory", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Unexpected_exception_faults_the_session_and_is_reported()
    {
        using var session = new IncomingFileWorkerHarness(OpenInbox())
        {
            FileStoredCallback = () => throw new InvalidOperationException("unforeseen"),
        };
        session.RecordWriter.Write(new FileOffer(0, "a", FileContent.Length, 0));
        session.WriteFileContentRecords(0, FileContent);
        session.WaitForWorkerExit();
        Assert.True(session.IsWorkerFaulted);
        Assert.Contains("unforeseen", Assert.Single(session.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public void Uses_another_partial_file_if_another_receiver_holds_the_lock()
    {
        var largeContent = new byte[FileOffer.MinResumableSize];
        largeContent[^1] = 1;
        var identity = IncomingFile.ComputeIdentityHash(new FileIdentity("a", largeContent.Length, 0));
        using var lockedPartial = OpenInbox().TryOpenOrCreatePartialFile("a", identity)!;
        lockedPartial.Write(0, "theirs"u8);
        using var session = new IncomingFileWorkerHarness(OpenInbox());
        session.RecordWriter.Write(new FileOffer(0, "a", largeContent.Length, 0));
        Assert.Equal(0, session.ReadReply().ResumeOffset);
        session.WriteFileContentRecords(0, largeContent);
        Assert.Equal(FileReplyKind.Stored, session.ReadReply().Kind);
        Assert.Equal(largeContent, File.ReadAllBytes(_tempFolder["a"]));
        Assert.Equal(6, lockedPartial.Length);
    }

    [Fact]
    public void Each_file_stored_by_an_earlier_session_satisfies_one_repeated_offer()
    {
        var locks = new PartialFileLocks();
        using (var first = new IncomingFileWorkerHarness(OpenInbox(), locks))
        {
            foreach (var suffix in new[] { "", ".1" })
            {
                first.RecordWriter.Write(new FileOffer(0, "a", FileContent.Length, 0));
                first.WriteFileContentRecords(0, FileContent);
                Assert.Equal(suffix, first.ReadReply().NameSuffixOrReason);
            }
        }

        using var second = new IncomingFileWorkerHarness(OpenInbox(), locks);
        foreach (var suffix in new[] { ".1", "" })
        {
            second.RecordWriter.Write(CreateOfferWithDigest("a", FileContent));
            Assert.Equal(
                new FileReply(FileReplyKind.Stored, 0, NameSuffixOrReason: suffix),
                second.ReadReply() with
                {
                    ExistingPrefixDigest = default,
                }
            );
        }

        second.RecordWriter.Write(CreateOfferWithDigest("a", FileContent));
        Assert.Equal(FileReplyKind.Proceed, second.ReadReply().Kind);
        second.WriteFileContentRecords(0, FileContent);
        Assert.Equal(".2", second.ReadReply().NameSuffixOrReason);
    }

    [Fact]
    public void Offer_with_an_overlong_path_is_invalid()
    {
        var writer = new ByteWriter();
        new FileOffer(0, new string('a', FileOffer.MaxPathBytes + 1), 1, 0).Write(writer);
        Assert.Null(FileOffer.TryRead(writer.WrittenSpan));
        writer.Clear();
        new FileOffer(0, new string('a', FileOffer.MaxPathBytes), 1, 0).Write(writer);
        Assert.NotNull(FileOffer.TryRead(writer.WrittenSpan));
    }

    [Fact]
    public void Aborted_file_leaves_no_partial_file()
    {
        using var session = new IncomingFileWorkerHarness(OpenInbox());
        session.RecordWriter.Write(new FileOffer(0, "a", FileOffer.MinResumableSize, 0));
        Assert.Equal(FileReplyKind.Proceed, session.ReadReply().Kind);
        session.RecordWriter.Write(new BeginFileRecord(0, StartOffset: 0));
        session.RecordWriter.WriteContent(FileContent);
        session.RecordWriter.Write(RecordKind.AbortFile, []);
        session.RecordWriter.Write(RecordKind.EndSession, []);
        Assert.Equal(FileReplyKind.SessionEnded, session.ReadReply().Kind);
        Assert.Empty(_tempFolder.FileAndFolderNames);
    }

    [Fact]
    public void Requests_the_content_if_the_offered_digest_is_not_stored()
    {
        File.WriteAllBytes(_tempFolder["a"], [.. FileContent.Reverse()]);
        using var session = new IncomingFileWorkerHarness(OpenInbox());
        session.RecordWriter.Write(CreateOfferWithDigest("a", FileContent));
        Assert.Equal(FileReplyKind.Proceed, session.ReadReply().Kind);
        session.WriteFileContentRecords(0, FileContent);
        Assert.Equal(".1", session.ReadReply().NameSuffixOrReason);
    }

    [Fact]
    public void Superseded_session_stores_no_more_files()
    {
        var locks = new PartialFileLocks();
        using var first = new IncomingFileWorkerHarness(OpenInbox(), locks);
        first.RecordWriter.Write(CreateOfferWithDigest("a", FileContent));
        Assert.Equal(FileReplyKind.Proceed, first.ReadReply().Kind);
        using var second = new IncomingFileWorkerHarness(OpenInbox(), locks);
        second.RecordWriter.Write(CreateOfferWithDigest("a", FileContent));
        Assert.Equal(FileReplyKind.Proceed, second.ReadReply().Kind);
        first.WriteFileContentRecords(0, FileContent);
        first.WaitForWorkerExit();
        Assert.Empty(_tempFolder.FileAndFolderNames);
        second.WriteFileContentRecords(0, FileContent);
        Assert.Equal(FileReplyKind.Stored, second.ReadReply().Kind);
        Assert.Equal(["a"], _tempFolder.FileAndFolderNames);
    }

    private static FileOffer CreateOfferWithDigest(string path, byte[] content) =>
        new(0, path, content.Length, 0, IncomingFileWorkerHarness.ComputeDigest(content));

    private Inbox OpenInbox(InboxOptions? options = null) =>
        Inbox.OpenAndRemoveStaleFiles(options ?? new InboxOptions(_tempFolder.Path));
}
