using System.Security.Cryptography;
using Ordo.Primitives;
using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// Generates record streams with occasional errors. Most records are valid, so that the receiver also processes the
/// later ones.
/// </summary>
internal sealed class RandomRecordGenerator(SeededRandom random)
{
    /// <summary>A mix of valid and invalid names.</summary>
    public static readonly string[] CandidateFileNames =
    [
        "a",
        "b",
        "d/c",
        "d/e/f",
        "d",
        "..",
        "/x",
        "",
        "g\0",
        ".h.1.ordo-part",
        "ж",
    ];

    private static readonly long[] CandidateFileSizes =
    [
        0,
        1,
        50,
        50,
        300,
        1 << 20,
        (1 << 20) + 7,
        5 << 20,
        long.MaxValue,
    ];

    private readonly ByteWriter _recordStreamWriter = new();
    private readonly ByteWriter _recordBodyWriter = new();

    public byte[] GenerateRecordStream(int fileCount)
    {
        _recordStreamWriter.Clear();
        for (var fileIndex = 0; fileIndex < fileCount; fileIndex++)
        {
            AddRecordsForRandomFile(random.NextBool(0.95) ? fileIndex : random.Next(fileCount));
        }

        if (random.NextBool(0.5))
        {
            AddRecord(RecordKind.EndSession);
        }

        return _recordStreamWriter.ToArray();
    }

    private void AddRecordsForRandomFile(int fileIndex)
    {
        var size = CandidateFileSizes[random.Next(CandidateFileSizes.Length)];
        ReplaceRecordBody(() =>
            new FileOffer(
                fileIndex,
                CandidateFileNames[random.Next(CandidateFileNames.Length)],
                size,
                random.Next(3)
            ).Write(_recordBodyWriter)
        );
        AddRecord(RecordKind.OfferFile);
        if (random.NextBool(0.1))
        {
            AddRandomRecord();
        }

        ReplaceRecordBody(() =>
            new BeginFileRecord(fileIndex, random.NextBool(0.9) ? 0 : random.Next(100)).Write(_recordBodyWriter)
        );
        AddRecord(RecordKind.BeginFile);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var content = new byte[RecordHeader.MaxContentSize];
        content.AsSpan().Fill((byte)random.NextUInt64());
        for (var remaining = size < 1 << 21 ? size : 300; remaining > 0; remaining -= content.Length)
        {
            var chunk = content.AsMemory(0, (int)Math.Min(remaining, content.Length));
            ReplaceRecordBody(() => _recordBodyWriter.WriteBytes(chunk.Span));
            AddRecord(RecordKind.Content);
            hash.AppendData(chunk.Span);
        }

        var digest = hash.GetHashAndReset();
        digest[0] ^= (byte)(random.NextBool(0.2) ? 1 : 0);
        ReplaceRecordBody(() => _recordBodyWriter.WriteBytes(digest));
        AddRecord(random.NextBool(0.9) ? RecordKind.EndFile : RecordKind.AbortFile);
    }

    /// <summary>Adds a record with a random kind and body.</summary>
    private void AddRandomRecord()
    {
        ReplaceRecordBody(() =>
        {
            for (var i = random.Next(40); i > 0; i--)
            {
                _recordBodyWriter.WriteByte((byte)random.NextUInt64());
            }
        });
        AddRecord((RecordKind)(1 + random.Next(random.NextBool(0.9) ? 5 : 20)));
    }

    private void ReplaceRecordBody(Action write)
    {
        _recordBodyWriter.Clear();
        write();
    }

    private void AddRecord(RecordKind kind)
    {
        Span<byte> header = stackalloc byte[RecordHeader.EncodedSize];
        new RecordHeader(kind, _recordBodyWriter.Length).Write(header);
        _recordStreamWriter.WriteBytes(header);
        _recordStreamWriter.WriteBytes(_recordBodyWriter.WrittenSpan);
        _recordBodyWriter.Clear();
    }
}
