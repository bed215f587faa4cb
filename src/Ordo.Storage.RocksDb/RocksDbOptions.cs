using System.Runtime.InteropServices;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Storage.RocksDb;

/// <summary>The settings of RocksDB. The native objects of the one instance live as long as the process.</summary>
internal sealed class RocksDbOptions
{
    private const int SilentLogLevel = 6;

    // All files stay open, with their filters and indexes outside the cache. Looking up a new key thus rarely reads.
    // Compaction starts only after the files have been compared with the snapshot.
    private const string DatabaseSettings =
        "create_if_missing=true;create_missing_column_families=true;disable_auto_compactions=true;"
        + "max_open_files=-1;max_file_opening_threads=2;avoid_unnecessary_blocking_io=true;"
        + "allow_fallocate=false;bytes_per_sync=1M;max_manifest_file_size=64K;write_buffer_size=1M;"
        + "level0_slowdown_writes_trigger=1000;level0_stop_writes_trigger=1000;periodic_compaction_seconds=0;ttl=0;"
        + "stats_dump_period_sec=0;stats_persist_period_sec=0;file_checksum_gen_factory=FileChecksumGenCrc32cFactory;";

    // Universal compaction rewrites the least. It limits the size of a run's files only if the run has its own level.
    private const string UniversalCompaction =
        "compaction_style=kCompactionStyleUniversal;num_levels=20;level0_file_num_compaction_trigger=6;"
        + "compaction_options_universal={size_ratio=20;max_read_amp=10};";

    // Leveled compaction sorts the new messages by topic. Files of a busy topic then move down without a rewrite.
    // Indexes are in the cache, so memory does not grow with the messages. They hold the first key of each block, and
    // a large message starts a block. A read therefore does not load a large message from every file that it searches.
    private const string MessageSettings =
        "num_levels=16;level0_file_num_compaction_trigger=16;max_bytes_for_level_base=128M;"
        + "max_bytes_for_level_multiplier=2;target_file_size_base=160M;max_compaction_bytes=1G;"
        + "block_based_table_factory={block_size=32K;block_size_deviation=99;index_type=kBinarySearchWithFirstKey;"
        + "cache_index_and_filter_blocks=true;block_cache={capacity=16M;num_shard_bits=0}};compression=kNoCompression";

    private const string RecordSettings =
        "target_file_size_base=256M;compression=kZSTD;compression_opts={level=1};"
        + "block_based_table_factory={block_size=16K;block_cache=4M;index_block_restart_interval=16}";

    // Digests do not compress. These files are smaller, because building a filter takes memory for each key.
    // Each false positive makes the event loop read a block. With 14 bits per key, their rate is about 0.2%.
    private const string KeySettings =
        "target_file_size_base=64M;compression=kNoCompression;"
        + "block_based_table_factory={filter_policy=bloomfilter:14;block_cache=4M;index_block_restart_interval=16}";

    private static readonly Lazy<RocksDbOptions> Instance = new(() => new RocksDbOptions());

    private readonly nint _logger = RocksDbApi.CreateLogger(SilentLogLevel, prefix: "");

    private RocksDbOptions()
    {
        // The CPU priority stays normal. A starved thread in the compaction filter would delay garbage collections.
        RocksDbApi.LowerIoPriority(RocksDbApi.CreateDefaultEnvironment());
        RocksDbApi.SetMoveFiles(Ingest, 1);
        RocksDbApi.SetVerifyBeforeIngest(Ingest, 1);
        RocksDbApi.SetIncludeChecksums(FileList, 1);
    }

    public nint Read { get; } = RocksDbApi.CreateReadOptions();

    public nint File { get; } = RocksDbApi.CreateFileOptions();

    public nint Ingest { get; } = RocksDbApi.CreateIngestOptions();

    public nint FileList { get; } = RocksDbApi.CreateFileListOptions();

    /// <exception cref="MemberInvariantException">The native library is missing or unusable.</exception>
    public static RocksDbOptions Load()
    {
        try
        {
            return Instance.Value;
        }
        catch (Exception failure) when (failure is TypeLoadException or BadImageFormatException)
        {
            throw new MemberInvariantException(
                $"Cannot load the RocksDB library for {RuntimeInformation.RuntimeIdentifier}. Put the librocksdb.so, "
                    + $"librocksdb.dylib or rocksdb.dll of this Ordo release in {AppContext.BaseDirectory}, or install "
                    + "Ordo again. On Linux, the library requires glibc and libgcc."
            );
        }
    }

    /// <summary>Creates the options of one table. The caller must destroy them.</summary>
    public nint CreateForTable(HistoryTable table, nint filter)
    {
        nint error = 0;
        var options = RocksDbApi.CreateOptions();
        var tableSettings = table switch
        {
            HistoryTable.Messages => MessageSettings,
            HistoryTable.Records => UniversalCompaction + RecordSettings,
            _ => UniversalCompaction + KeySettings,
        };
        RocksDbApi.ParseOptions(options, DatabaseSettings + tableSettings, options, ref error);
        RocksDbApi.Check(error);
        RocksDbApi.SetLogger(options, _logger);
        RocksDbApi.SetFilter(options, filter);
        return options;
    }
}
