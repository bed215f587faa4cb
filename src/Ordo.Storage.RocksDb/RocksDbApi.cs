using System.Runtime.InteropServices;
using Ordo.StateMachine;

namespace Ordo.Storage.RocksDb;

/// <summary>The functions of <c>rocksdb/c.h</c>. The package's own wrapper does not work with native AOT.</summary>
/// <remarks>An error argument must be 0 before a call, and must be checked after it.</remarks>
internal static unsafe partial class RocksDbApi
{
    private const string Library = "rocksdb";
    private const StringMarshalling Utf8 = StringMarshalling.Utf8;

    /// <summary>Throws the error of a call, if there is one. The C API reports errors only as text.</summary>
    public static void Check(nint error)
    {
        if (error != 0)
        {
            throw CreateException(TakeString(error));
        }
    }

    /// <summary>Throws the error of a read, if there is one. Whatever its cause, it counts as damage.</summary>
    public static void CheckRead(nint error)
    {
        if (error != 0)
        {
            throw new HistoryReadException(FormatMessage(TakeString(error)));
        }
    }

    /// <summary>Classifies an error as a full disk, a failed write, or damaged history.</summary>
    public static Exception CreateException(string text)
    {
        var message = FormatMessage(text);
        if (Mentions("No space left") || Mentions("quota exceeded"))
        {
            return new DiskFullException(PosixDisk.HistoryDirectoryName, new IOException(message));
        }

        if (
            text.StartsWith("IO error", StringComparison.Ordinal)
            && !Mentions("While pread")
            && !Mentions("ReadFile failed") // The same failure on Windows.
            && !Mentions("No such file")
        )
        {
            return new IOException(message);
        }

        return new HistoryReadException(message);

        bool Mentions(string part) => text.Contains(part, StringComparison.Ordinal);
    }

    /// <summary>Copies and frees a string that RocksDB has allocated.</summary>
    public static string TakeString(nint memory)
    {
        var text = Marshal.PtrToStringUTF8(memory) ?? "";
        Free(memory);
        return text;
    }

    public static ReadOnlySpan<byte> AsSpan(nint memory, nint length) => new((void*)memory, (int)length);

    [LibraryImport(Library, EntryPoint = "rocksdb_free")]
    public static partial void Free(nint memory);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_default_env")]
    public static partial nint CreateDefaultEnvironment();

    [LibraryImport(Library, EntryPoint = "rocksdb_env_lower_thread_pool_io_priority")]
    public static partial void LowerIoPriority(nint environment);

    [LibraryImport(Library, EntryPoint = "rocksdb_logger_create_stderr_logger", StringMarshalling = Utf8)]
    public static partial nint CreateLogger(int level, string prefix);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_create")]
    public static partial nint CreateOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_options_destroy")]
    public static partial void DestroyOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_options_from_string", StringMarshalling = Utf8)]
    public static partial void ParseOptions(nint defaults, string text, nint result, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_info_log")]
    public static partial void SetLogger(nint options, nint logger);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_compaction_filter")]
    public static partial void SetFilter(nint options, nint filter);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactionfilter_create")]
    public static partial nint CreateFilter(
        nint state,
        delegate* unmanaged<nint, void> destroy,
        delegate* unmanaged<nint, int, nint, nint, nint, nint, nint, nint, nint, byte> shouldRemove,
        delegate* unmanaged<nint, nint> getName
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_compactionfilter_destroy")]
    public static partial void DestroyFilter(nint filter);

    [LibraryImport(Library, EntryPoint = "rocksdb_open_column_families", StringMarshalling = Utf8)]
    public static partial nint Open(
        nint options,
        string path,
        int count,
        [In] string[] names,
        ReadOnlySpan<nint> familyOptions,
        Span<nint> families,
        ref nint error
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_open_for_read_only_column_families", StringMarshalling = Utf8)]
    public static partial nint OpenReadOnly(
        nint options,
        string path,
        int count,
        [In] string[] names,
        ReadOnlySpan<nint> familyOptions,
        Span<nint> families,
        byte failIfLogExists,
        ref nint error
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_set_options_cf", StringMarshalling = Utf8)]
    public static partial void ChangeOptions(
        nint database,
        nint family,
        int count,
        [In] string[] names,
        [In] string[] values,
        ref nint error
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_handle_destroy")]
    public static partial void DestroyFamily(nint family);

    [LibraryImport(Library, EntryPoint = "rocksdb_close")]
    public static partial void Close(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_list_column_families", StringMarshalling = Utf8)]
    public static partial nint ListFamilies(nint options, string path, out nint count, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_list_column_families_destroy")]
    public static partial void DestroyFamilyList(nint list, nint count);

    [LibraryImport(Library, EntryPoint = "rocksdb_property_value_cf", StringMarshalling = Utf8)]
    public static partial nint GetProperty(nint database, nint family, string name);

    [LibraryImport(Library, EntryPoint = "rocksdb_compact_range_cf")]
    public static partial void CompactRange(
        nint database,
        nint family,
        ReadOnlySpan<byte> start,
        nint startLength,
        ReadOnlySpan<byte> end,
        nint endLength
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_delete_file_in_range_cf")]
    public static partial void DeleteFilesInRange(
        nint database,
        nint family,
        ReadOnlySpan<byte> first,
        nint firstLength,
        ReadOnlySpan<byte> last,
        nint lastLength,
        ref nint error
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    public static partial void CancelManualCompaction(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_create")]
    public static partial nint CreateReadOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_destroy")]
    public static partial void DestroyReadOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_lower_bound")]
    public static partial void SetLowerBound(nint options, ReadOnlySpan<byte> key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    public static partial void SetUpperBound(nint options, ReadOnlySpan<byte> key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_cf")]
    public static partial nint Get(
        nint database,
        nint options,
        nint family,
        ReadOnlySpan<byte> key,
        nint keyLength,
        out nint valueLength,
        ref nint error
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_batched_multi_get_cf")]
    public static partial void MultiGet(
        nint database,
        nint options,
        nint family,
        nint count,
        ReadOnlySpan<nint> keys,
        ReadOnlySpan<nint> keyLengths,
        Span<nint> values,
        Span<nint> errors,
        byte isSorted
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_destroy")]
    public static partial void DestroyValue(nint value);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_iterator_cf")]
    public static partial nint CreateIterator(nint database, nint options, nint family);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_destroy")]
    public static partial void DestroyIterator(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek_to_first")]
    public static partial void SeekToFirst(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek_to_last")]
    public static partial void SeekToLast(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_next")]
    public static partial void MoveToNext(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_prev")]
    public static partial void MoveToPrevious(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_valid")]
    public static partial byte IsValid(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_key")]
    public static partial nint GetKey(nint iterator, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_value")]
    public static partial nint GetValue(nint iterator, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_get_error")]
    public static partial void GetIteratorError(nint iterator, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_envoptions_create")]
    public static partial nint CreateFileOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_create")]
    public static partial nint CreateWriter(nint fileOptions, nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_destroy")]
    public static partial void DestroyWriter(nint writer);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_open", StringMarshalling = Utf8)]
    public static partial void OpenWriter(nint writer, string path, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_put")]
    public static partial void WriteItem(
        nint writer,
        ReadOnlySpan<byte> key,
        nint keyLength,
        ReadOnlySpan<byte> value,
        nint valueLength,
        ref nint error
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_delete")]
    public static partial void WriteDeletion(nint writer, ReadOnlySpan<byte> key, nint keyLength, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_finish")]
    public static partial void FinishWriter(nint writer, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_ingestexternalfileoptions_create")]
    public static partial nint CreateIngestOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_move_files")]
    public static partial void SetMoveFiles(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_verify_checksums_before_ingest")]
    public static partial void SetVerifyBeforeIngest(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_ingest_external_file_cf", StringMarshalling = Utf8)]
    public static partial void IngestFiles(
        nint database,
        nint family,
        [In] string[] paths,
        nint count,
        nint options,
        ref nint error
    );

    [LibraryImport(Library, EntryPoint = "rocksdb_disable_file_deletions")]
    public static partial void DisableFileDeletions(nint database, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_enable_file_deletions")]
    public static partial void EnableFileDeletions(nint database, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles")]
    public static partial nint CreateTableList(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_destroy")]
    public static partial void DestroyTableList(nint list);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_count")]
    public static partial int GetTableCount(nint list);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_name")]
    public static partial nint GetTablePath(nint list, int index);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_options_create")]
    public static partial nint CreateFileListOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_options_set_include_checksum_info")]
    public static partial void SetIncludeChecksums(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_livefiles_storage_info")]
    public static partial nint CreateFileList(nint database, nint options, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_destroy")]
    public static partial void DestroyFileList(nint list);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_count")]
    public static partial nint GetFileCount(nint list);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_relative_filename")]
    public static partial nint GetFileName(nint list, nint index);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_size")]
    public static partial long GetFileSize(nint list, nint index);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_file_checksum")]
    public static partial nint GetFileChecksum(nint list, nint index);

    private static string FormatMessage(string text) => $"The history store failed: {text.TrimEnd('.')}.";
}
