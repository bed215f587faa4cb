using System;
using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>How the REST API and the CLI write a register as CSV. Fields are quoted as in RFC 4180.</summary>
/// <param name="UsesSemicolons">Whether semicolons separate the fields, instead of commas.</param>
/// <param name="HasByteOrderMark">Whether the file starts with the mark by which Excel recognizes UTF-8.</param>
public readonly record struct RegisterCsvFormat(bool UsesSemicolons, bool HasByteOrderMark)
{
    private const string Columns =
        "number,period,id,date,createdAt,idempotencyKey,voidedAt,voidReason,"
        + "kind,lastNumber,reference,createdBy,reason,voidedBy,createdBySubject,voidedBySubject";

    private static readonly SearchValues<char> CharactersThatNeedQuotes = SearchValues.Create(",;\t\"\n\r");

    /// <summary>The start of the file, up to and including the first line break.</summary>
    public string Header => (HasByteOrderMark ? "\uFEFF" : "") + FormatLine(Columns.Split(','));

    /// <summary>Formats one line. Invisible characters and possible formulas are escaped.</summary>
    public string FormatLine(IEnumerable<string?> fields) =>
        string.Join(UsesSemicolons ? ';' : ',', fields.Select(FormatField)) + "\n";

    private string FormatField(string? field)
    {
        if (string.IsNullOrEmpty(field))
        {
            return "";
        }

        var text = CsvFormulaEscaper.Escape(CsvCharacterEscaper.Escape(field), afterCommas: UsesSemicolons);
        return text.ContainsAny(CharactersThatNeedQuotes)
            ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : text;
    }
}
