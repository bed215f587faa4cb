using System.Security.Cryptography;
using Ordo.Primitives;
using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// Streams of records as a sender could write them that is wrong here and there: most records are right, so that what
/// follows them is read, too.
/// </summary>
internal sealed class RandomRecordGenerator(SeededRandom random)
{
    /// <summary>Names of files, some of which are none.</summary>
    public static readonly string[] FileNames =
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

    private static readonly long[] FileSizes = [0, 1, 50, 50, 300, 1 << 20, (1 << 20) + 7, 5 << 20, long.MaxValue];

    private readonly ByteWriter _streamWriter = new();
    private readonly ByteWriter _bodyWriter = new();

    /// <summary>A stream.</summary>
    /// <param name="fileCount">How many files it speaks of.</param>
    public byte[] GenerateStream(int fileCount)
    {
        _streamWriter.Clear();
        for (var fileIndex = 0; fileIndex < fileCount; fileIndex++)
        {
            AddFile(random.NextBool(0.95) ? fileIndex : random.Next(fileCount));
        }

        if (random.NextBool(0.5))
        {
            AddRecord(RecordKind.EndSession);
        }

        return _streamWriter.ToArray();
    }

    private void AddFile(int fileIndex)
    {
        var size = FileSizes[random.Next(FileSizes.Length)];
        WriteBody(() =>
            new FileOffer(fileIndex, FileNames[random.Next(FileNames.Length)], size, random.Next(3)).Write(_bodyWriter)
        );
        AddRecord(RecordKind.OfferFile);
        if (random.NextBool(0.1))
        {
            AddRandomRecord();
        }

        WriteBody(() => new BeginFileRecord(fileIndex, random.NextBool(0.9) ? 0 : random.Next(100)).Write(_bodyWriter));
        AddRecord(RecordKind.BeginFile);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var content = new byte[RecordHeader.MaxContentSize];
        content.AsSpan().Fill((byte)random.NextUInt64());
        for (var remaining = size < 1 << 21 ? size : 300; remaining > 0; remaining -= content.Length)
        {
            var chunk = content.AsMemory(0, (int)Math.Min(remaining, content.Length));
            WriteBody(() => _bodyWriter.WriteBytes(chunk.Span));
            AddRecord(RecordKind.Content);
            hash.AppendData(chunk.Span);
        }

        var digest = hash.GetHashAndReset();
        digest[0] ^= (byte)(random.NextBool(0.2) ? 1 : 0);
        WriteBody(() => _bodyWriter.WriteBytes(digest));
        AddRecord(random.NextBool(0.9) ? RecordKind.EndFile : RecordKind.AbortFile);
    }

    /// <summary>A record that has no place here, with any body.</summary>
    private void AddRandomRecord()
    {
        WriteBody(() =>
        {
            for (var i = random.Next(40); i > 0; i--)
            {
                _bodyWriter.WriteByte((byte)random.NextUInt64());
            }
        });
        AddRecord((RecordKind)(1 + random.Next(random.NextBool(0.9) ? 5 : 20)));
    }

    private void WriteBody(Action write)
    {
        _bodyWriter.Clear();
        write();
    }

    private void AddRecord(RecordKind kind)
    {
        Span<byte> header = stackalloc byte[RecordHeader.Size];
        new RecordHeader(kind, _bodyWriter.Length).Write(header);
        _streamWriter.WriteBytes(header);
        _streamWriter.WriteBytes(_bodyWriter.WrittenSpan);
        _bodyWriter.Clear();
    }
}
