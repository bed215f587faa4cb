using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.Records;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Reads the input as each kind of record in Transfer's fast mode.</summary>
internal sealed class TransferRecordTarget : FuzzTarget
{
    /// <summary>Checks that the components of a path that was accepted cannot leave the receiver's directory.</summary>
    public static void CheckInsideDirectory(params string[] components)
    {
        var directory = Path.GetFullPath("inbox") + Path.DirectorySeparatorChar;
        var path = Path.GetFullPath(Path.Combine([directory, .. components]));
        Check(path.StartsWith(directory, StringComparison.Ordinal), $"The path {path} is outside the directory.");
    }

    public override IEnumerable<byte[]> CreateSeeds() =>
        [
            FuzzInput.Write(new FileOffer(1, "..a/b\\ü.txt", Size: 100, ModifiedAtUnixMs: 1).Write),
            new FileReply(FileReplyKind.Proceed, 1, ResumeOffset: 5, ".1", new byte[FileOffer.DigestSize]).ToBytes(),
            FuzzInput.Write(new BeginFileRecord(1, StartOffset: 5).Write),
            FuzzInput.Write(writer =>
                new RecordHeader(RecordKind.Content, 5).Write(writer.AppendSpan(RecordHeader.EncodedSize))
            ),
        ];

    protected override bool Execute(byte[] input)
    {
        if (
            FileOffer.TryRead(input) is { } offered
            && PathValidator.TryValidateAndSplit(offered.RemotePath, out var components, out _, allowHidden: true)
        )
        {
            CheckInsideDirectory(components);
        }

        bool[] results =
        [
            CheckStableEncoding(input, bytes => FileOffer.TryRead(bytes), offer => FuzzInput.Write(offer.Write)),
            CheckStableEncoding(input, bytes => FileReply.TryRead(bytes), reply => reply.ToBytes()),
            BeginFileRecord.TryRead(input, out _),
            input.Length == RecordHeader.EncodedSize && RecordHeader.TryRead(input, out _),
        ];
        return results.Contains(true);
    }
}
