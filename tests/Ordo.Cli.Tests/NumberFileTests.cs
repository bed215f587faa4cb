using System.Text;
using Ordo.Cli.Resume;
using Ordo.Client;
using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests;

public sealed class NumberFileTests
{
    private const string Format = "R-{id}";

    [Theory]
    [InlineData("R-1\nR-2")]
    [InlineData("\uFEFFR-1\r\n\uFEFF\"R-2\"\r\n")]
    [InlineData("date,number\r2026-12-31,R-1\r2026-12-31,R-2\r")]
    [InlineData("bills,R-1\nother,R-7\nbills,none\nbills,R-2\n")]
    [InlineData("name,max\nbills,R-1\nother,L-7\nbills,R-2\n")]
    [InlineData("bills|R-1|a\nother|R-7|b\nbills|R-2|a\n")]
    [InlineData("2026-12-31,R-1\n2026-12-31,R-2\n")]
    [InlineData("Sales 2026\nR-1\nR-2\nExported on 2027-01-09\n")]
    [InlineData("Invoices R-1 to R-2,,\nPeriod,2026,\n,,\nNo.,Date,Net 19%\nR-1,x,1\nR-2,x,2\nTotal,,3\n")]
    [InlineData("Details,,Values\ndate,Number,net\n,,EUR\nx,R-1,1\nx,R-2,2\nTotal:,2,3\n")]
    [InlineData("sep=;\nName, first name;Invoice\nDoe, Jo;R-1\nRoe, Al;R-2\n")]
    [InlineData("#TYPE System.Data.DataRow\r\n\"number\",\"date\"\r\n\"R-1\",\"x\"\r\n\"R-2\",\"x\"\r\n")]
    [InlineData(" no  | net \n-----+-----\n R-1 |   5\n     |   6\n R-2 |   7\n(3 rows)\n\nTime: 0.4 ms\n")]
    [InlineData("+-----+\n| no  |\n+-----+\n| R-1 |\n| R-2 |\n+-----+\n2 rows in set (0.00 sec)\n")]
    [InlineData("number\nNULL\nR-1\n\\N\nDraft\nR-2\nnumber\n(1 row)\n")]
    [InlineData("a b\t\u00A0R-1 \nc d\t \"R-2\" \n")]
    [InlineData("=\"R-1\",a\n'R-2,b\n")]
    [InlineData("=\"R-1\",\"two\nlines\"\nR-2,b\n")]
    [InlineData("note,number\n\"a\r\nb, c\",R-1\n12\" pipe,R-2\n")]
    [InlineData("number,note,net\nR-1,\"Big\" Ltd,5\nR-2,\"Replaces\nR-1\",5\n")]
    [InlineData("number,credits\nR-1,\nR-2,R-1\n")]
    [InlineData("sequence,number\nbills,R-1\nNUMBER,SEQUENCE\nR-2,bills\n")]
    [InlineData("Invoice,Date\nR-1,x\nDate,Invoice\nx,R-2\n")]
    [InlineData("bills,R-1\nsequence,number,tenant\nbills,R-2,a\n")]
    [InlineData("sequence,number,tenant\nbills,R-1,a\nbills,R-2\n")]
    [InlineData("Type,No,Net\nInvoice,R-1,5\nCredit,R-2,5,,\n")]
    [InlineData("number,net\nR-1,5\nR-2,40\nTotal 2026,45\nTotal (9),45\n9 invoices,45\nTotal for March 2026,45\n")]
    [InlineData("number,memo,net\nR-1,a,5\nR-2,\"Returned: nuts, bolts, screws\nR-1\",5\n")]
    [InlineData("note,number\n\"a\nb\",R-1\nc,R-2\n")]
    [InlineData("number,customer,credits\nR-1,Acme,\nDraft,Acme,\nR-2,Acme,R-1\nEnd of report\n")]
    [InlineData("Type,number\nbills,R-1\ncredit,R-2\n")]
    [InlineData("Number,Net\nPosted (2),11\nR-1,5\nR-2,6\nMay 2026 Total,11\nDraft (1),5\n/,5\n")]
    public void Layout_gives_the_numbers_of_its_clean_form(string file) => Assert.Equal("R-1|R-2", Check(file));

    [Theory]
    [InlineData("X-9\nR-1\nR-1-A\n", "X-9|R-1|R-1-A")]
    [InlineData("Field 1;Text\nX-9;a\nDRAFT;b\nR-1;c\n", "X-9|R-1")]
    [InlineData("X-9,a\nR-1,b\n", "X-9|R-1")]
    [InlineData("number,net\nR-1,5\nManual 17,5\nSUM-7,5\n", "R-1|Manual 17|SUM-7")]
    public void Foreign_numbers_are_kept(string file, string expected) => Assert.Equal(expected, Check(file));

    [Theory]
    [InlineData("", "has no numbers")]
    [InlineData("number\n", "has no number of 'bills'")]
    [InlineData("number\nX-1\n", "Its format is R-{id}, but line 2 has 'X-1'")]
    [InlineData("a,b,c\n1,X-1,3\n", "No column of the first 2 rows has a number in the format R-{id}")]
    [InlineData("other,R-1\n", "names only other sequences")]
    [InlineData("PK\u0003\u0004", "workbook")]
    [InlineData("<?xml version=\"1.0\"?>\nR-1\n", "XML")]
    [InlineData("R\0-\01\0\n\0", "UTF-16")]
    [InlineData("R-1\nR-2\uFFFD\n", "Line 2 has 'R-2\uFFFD', which has another encoding")]
    [InlineData("R-1,a\n\nR-2,\"b\nR-3,c\n", "Line 3 has a quote that is not closed")]
    [InlineData("R-1,\"a\nR-2,\"b\"\n", "Line 1 has a quote that is not closed")]
    [InlineData("R-1,a\nR-2,\"b\nR-3,12\"\n", "Line 2 has a quote that is not closed")]
    [InlineData("R-1,a\rR-2,b\rR-3,\"c\r", "Line 3 has a quote that is not closed")]
    [InlineData("R-1,5\",\"a\nR-2,b,c\n", "Line 1 has a quote that is not closed")]
    [InlineData("=\"R-1\",\"a\nX-2,b\n", "Line 1 has a quote that is not closed")]
    [InlineData("bills,R-1\nBills,R-1\n", "Line 2 names 'Bills', which differs from 'bills' only in letter case")]
    [InlineData("bills,R-1\nR-2,bills\n", "Line 2 has its columns in another order")]
    [InlineData("bills,R-1\n,R-2\n", "Line 2 has a number, but '' is not a sequence")]
    [InlineData("number,Number\nR-1,R-2\n", "several columns with the title 'number'. Choose the column")]
    [InlineData("No,Credits\nR-1,\nR-2,R-1\n", "--column: 'No', 'Credits'.")]
    [InlineData("number,Invoice\n1,R-1\n", "--column: 'number', 'Invoice'.")]
    [InlineData("number,date\nR-1,x\nx,R-2\n", "Line 3 shows that several columns")]
    [InlineData("number,date\nR-1,x\nR-2;x\n", "Line 3 has 1 instead of 2 columns")]
    [InlineData("R-1\nx;R-2\n", "Line 2 has 2 instead of 1 columns")]
    [InlineData("R-1\nR-\u200B2\n", "an invisible one")]
    [InlineData("R-1,a\nR-2,bR-3,c\n", "Line 2 has 3 instead of 2 columns")]
    [InlineData("R-1\nR-2R-3\n", "Line 2 has 'R-2R-3'")]
    [InlineData("R-1   Ada   5\n", "Line 1 has 'R-1   Ada   5', which has other text")]
    [InlineData("Last invoice,R-2\ndate,number\nx,R-1\n", "Line 1 seems to have a number, but is above the header")]
    [InlineData("name,date,no\nother,x,R-1\nbills,x,R-1\n", "give it the title 'sequence'")]
    [InlineData("number,customer\nR-1,Acme\nOriginal invoice,Credit note\nR-1,R-3\n", "Line 3 seems to be a header")]
    [InlineData("-[ RECORD 1 ]-\nnumber | R-1\n", "psql -x")]
    [InlineData("[\"R-1\",\"R-2\"]\n", "JSON")]
    [InlineData("[{\"number\":\"R-1\"}]", "JSON")]
    [InlineData("No,Net\nR\u20111,5\n", "Line 2 has 'R\u20111', which has the dash U+2011 instead of a hyphen")]
    [InlineData("R-1\nR\u20132\n", "the dash U+2013")]
    [InlineData("R-1\nERROR:  canceling statement\nR-2\n", "so the export may have failed")]
    [InlineData("psql: error: connection failed\nnumber\nR-2\n", "so the export may have failed")]
    [InlineData("R-1\nReplaced by R-2.\n", "has other text next to a number")]
    [InlineData("number,net\nR-1,5\nTotal of R-2,5\n", "has other text next to a number")]
    [InlineData("note,number\n\"a,R-1\nb\",R-2\n", "Line 2 has a quote that is not closed")]
    [InlineData("Type,No\nbills,R-1\ncredit,R-3\n", "Line 3 has 'credit' in column 1")]
    [InlineData("R-1,bills\nR-3,credit\n", "Line 2 has 'credit' in column 2")]
    [InlineData("R-1\nR-2.pdf\n", "Line 2 has 'R-2.pdf', which has other text")]
    public void Doubtful_file_is_an_error_that_names_the_cause(string file, string cause) =>
        AssertRejected(cause, () => Check(file));

    [Theory]
    [InlineData("number\n7\n", "Line 2 has '7', which lacks the leading zeros")]
    [InlineData("No,Name\n10000,a\n9999,b\n", "Line 3 has '9999', which lacks the leading zeros")]
    [InlineData("No,Zip\n7,10115\n", "--column: 'No', 'Zip'.")]
    [InlineData("number\n00007\n1.2E+11\n", "Line 3 has '1.2E+11', which is formatted as a quantity")]
    [InlineData("name,number\na,00007\nTotal,12345\n", "Line 3 seems to be a total")]
    [InlineData("number,zip\n00007,10115\nzip,invoice\n10115,00008\n", "Line 3 seems to be a header")]
    [InlineData("Customer,number\nTotal,01007\n", "If 01007 is a number in use, change the text 'Total'")]
    [InlineData("Name,Total,Quantity\n#1,5.00,10000\n", "--column: 'Name', 'Total', 'Quantity'.")]
    [InlineData("Page,1,\nItem,Type,Ref\n1,SI,00007\n", "--column: '2', '3'.")]
    public void Numbers_of_digits_are_not_confused_with_other_values(string file, string cause) =>
        AssertRejected(cause, () => Check(file, "{id:00000}"));

    [Theory]
    [InlineData("Credits", "R-1")]
    [InlineData("no", "R-1|R-2")]
    [InlineData("1", "R-1|R-2")]
    public void Chosen_column_decides(string column, string expected) =>
        Assert.Equal(expected, Check("No,Credits\nR-1,\nR-2,R-1\n", column: column));

    [Theory]
    [InlineData("A,{id}", "A,1\nA,2\n", "A,1|A,2")]
    [InlineData("'{id}", "'1\n", "'1")]
    [InlineData("Invoice {id}", "Invoice 1\nCredit 2\n", "Invoice 1|Credit 2")]
    [InlineData("{series}-{id}", "Date,No\n2026-12-31,A-1\n", "A-1")]
    [InlineData("{id:000}", "No,Date\n=\"001\",2026-12-31\n'002,2026-12-31\n", "001|002")]
    [InlineData("{id}", "number,address\n1001,\"Acme, Inc.\nMain St 5\n10115\"\n", "1001")]
    [InlineData(
        "{id}",
        "Sales 2026\nnumber\n1\n2\n3\n6\n(4 rows)\nTime: 0.4 ms\nExported on 2027-01-09 10:00\n",
        "1|2|3|6"
    )]
    [InlineData("{id}", "number,customer,net\n1,Acme,5\n,Acme,\n,Studio 54,\n2,Acme,5\nTotal 2026,,10\n", "1|2")]
    [InlineData("A\u2013{id}", "A\u20131\n", "A\u20131")]
    [InlineData("{id}", "number\n1\n\n(1 row affected)\n\nCompletion time: 2027-01-09T15:30:00.12+00:00\n", "1")]
    public void Format_decides_what_a_number_is(string format, string file, string expected) =>
        Assert.Equal(expected, Check(file, format));

    [Theory]
    [InlineData("bills,R-1\nbills,\n,\nbills,NULL\norders,17\nlater,none\n", null, "bills R-1|orders 17|later ")]
    [InlineData("sequence,number,tenant\nbills,\"R-1\",\"a\"\norders,17\n", null, "bills R-1|orders 17")]
    [InlineData("name,date,no\nbills,2026-12-31,R-1\nlater,2026-12-31,L-1\n", null, "bills R-1|later L-1")]
    [InlineData("later,BILL1\nbills,R-1\ntotal,7\n", null, "later BILL1|bills R-1|total 7")]
    [InlineData("?column?|max\nlater|7\n(1 row)\n", null, "later 7")]
    [InlineData("sequence,number,net\norders,17,500\nnet,number,sequence\n9,18,orders\n", null, "orders 17|orders 18")]
    [InlineData("Order,Date\n17,2026-12-31\n", "orders", "orders 17")]
    [InlineData("bills,R-1\norders,17\n", "orders", "bills R-1|orders 17")]
    public void Resume_reads_all_sequences(string file, string? sequence, string expected) =>
        Assert.Equal(expected, Resume(file, sequence));

    [Theory]
    [InlineData("R-1\n", null, "--sequence")]
    [InlineData("sequence,number,number\norders,17,12345\n", null, "--column: '2', '3'.")]
    [InlineData("sequence,net,id\norders,17,12345\n", null, "--column: 'net', 'id'.")]
    [InlineData("Quantity,Order\n1,12345\n", "orders", "--column: 'Quantity', 'Order'.")]
    [InlineData("sequence,number,note\norders,999,a\norders,12,345\n", null, "can be 12 or 12,345")]
    [InlineData("orders,999\norders,12,345\n", null, "Line 2 has 3 instead of 2 columns")]
    [InlineData("orders,17\n18,orders\n", null, "Line 2 has its columns in another order")]
    [InlineData("orders,17\nlater;18\n", null, "Line 2 has 1 instead of 2 columns")]
    [InlineData("orders,17\norders 18\n", null, "Line 2 has 1 instead of 2 columns")]
    [InlineData("orders,17\nbil\n", null, "Line 2 has 1 instead of 2 columns")]
    [InlineData("orders,17\nbills,R-", null, "cut off")]
    [InlineData("later,7\nsequence,number\norders,17\n", null, "above the header")]
    [InlineData("Name,Total,Lineitem quantity\n#1,5.00,1\n#4,5.00,2\n", "orders", "--column: 'Name', 'Total',")]
    [InlineData("Order,Qty\n1099.00,9\n", "orders", "--column: 'Order', 'Qty'.")]
    [InlineData("number,qty,\n1005,1,\nqty,order_no,\n2,1099,\n", "orders", "Line 3 seems to be a header")]
    [InlineData("number,name\n1005,Acme\n,order_no\n0,1099\n", "orders", "Line 3 seems to be a header")]
    [InlineData(",number,qty\n0,1005,1\n,qty,order_no\n0,2,1099\n", "orders", "Line 3 seems to be a header")]
    [InlineData("number,qty\nqty,order_no\n2,1099\n", "orders", "Line 2 seems to be a header")]
    [InlineData("qty,number\n1,1005\nOrder number,\n1099,2\n", "orders", "Line 3 seems to be a header")]
    [InlineData("1005\n1099 paid\n", "orders", "Line 2 has '1099 paid', which can be a title or a row")]
    [InlineData("1099 paid\nnumber\n1005\n", "orders", "above the header")]
    [InlineData("number\n1005\nid    customer\n----  --------\n1099  Acme\n", "orders", "Line 5 has '1099  Acme'")]
    [InlineData("1005\nERROR:  canceling statement due to statement timeout\n", "orders", "export may have failed")]
    [InlineData("bills,R-1\nserver closed the connection unexpectedly\n", null, "export may have failed")]
    [InlineData("Klant;Nummer\nAcme;1005\nTotaal;9131\n", "orders", "Line 3 seems to be a total")]
    [InlineData("name,number\na,101\nb,102\nc,103\nYhteensä,306\n", "orders", "the sum of the numbers above it")]
    [InlineData("Type,No\ncredit,R-3\nbills,R-1\n", null, "Line 2 has 'credit' in column 1")]
    [InlineData("sequence,number,note\norders,17,\"a\nlater,18,b\"\n", null, "a quote that is not closed")]
    [InlineData("number,qty\n1005,1\nqty,#\n2,1099\n", "orders", "Line 3 seems to be a header")]
    [InlineData("number,qty,net\n1005,1,5\nqty,order_no,2026\n2,1099,5\n", "orders", "Line 3 seems to be a header")]
    [InlineData("sequence,number,note\norders,999,bills\norders,12,345\n", null, "can be 12 or 12,345")]
    [InlineData("number,net\n1005,5\nOrder (1099),5\n", "orders", "Line 3 has 'Order (1099)', which has other text")]
    public void Resume_takes_no_doubtful_number(string file, string? sequence, string cause) =>
        AssertRejected(cause, () => Resume(file, sequence));

    [Theory]
    [InlineData("R-{id}", "number,credit_note\nR-1,\nR-2,R-3\n", null, "R-3")]
    [InlineData("R-{id}", "Invoice,Credit note\nR-1,\nR-2,\n,R-3\n", "Invoice", "R-3")]
    [InlineData("R-{id}", "number,memo\nR-9,\"Replaced by r-10, see R-2\"\n", null, "r-10")]
    [InlineData("R-{id}", "Invoices R-1 to R-3\nnumber\nR-1\n", null, "R-3")]
    [InlineData("R-{id}", "number,credit_note\nR-2,R-3\nR-3,R-2\n", null, "")]
    [InlineData("R-{id}", "sequence,number,credits\nbills,R-1,\nother,R-8,R-7\n", null, "")]
    [InlineData("R{yy}-{id}", "number,credits\nR26-9,R27-1\n", null, "R27-1")]
    [InlineData("R-{id}{luhn}", "number,credits\nR-26,R-18\n", null, "")]
    [InlineData("{series}-{id}", "number,customer,credit\nA-1,CUST-2000,A-2\n", null, "A-2")]
    [InlineData("{id}", "number,credit,net\n1005,,5\n,1099,5000\n", null, "1099")]
    [InlineData("{id}", "number,credit,net\n1005,,5\n,1099,5000\n", "number", "")]
    [InlineData("R-{id}", "sequence,number,credits\nbills,R-1,\nother,L-8,R-7\n", null, "R-7")]
    [InlineData("T-{id}", "sequence,number\nt-9,T-1\n", null, "")]
    [InlineData("R-{id}{mod97}", "number,credits\nR-292,R-195\n", null, "")]
    [InlineData("R-{id}", "number,file\nR-1,R-2.pdf\n", null, "R-2")]
    [InlineData("R-{id}", "sequence,number,credit\nbills,R-1,cn-9\ncredits,CN-3,\n", null, "cn-9")]
    [InlineData("R-{id}", "sequence,number,credit\nbills,R-1,CN-3\ncredits,CN-3,\n", null, "")]
    [InlineData("R-{id}", "sequence,number,credit\ncredits,CN-3,\nlater,CN-8,CN-9\ncn-7,1,\n", null, "")]
    public void Resume_finds_a_higher_number_in_any_cell(string format, string file, string? column, string expected)
    {
        var shape = new NumberShape([format]);
        var shapes = new Dictionary<string, NumberShape>(StringComparer.Ordinal)
        {
            ["bills"] = shape,
            ["t-9"] = shape,
            ["credits"] = new(["CN-{id}"]),
        };
        var options = new NumberFileOptions(shapes, "bills", column, ReadsAllSequences: true);
        var check = new StrayNumberCheck(options.Shapes);
        var reader = new NumberFileReader(options, row => check.Add(new UsedNumber(row.Sequence, row.Number)));

        var used = Read(reader, Encoding.UTF8.GetBytes(file)).Select(row => new UsedNumber(row.Sequence, row.Number));

        Assert.Equal(expected, string.Join('|', check.FindUncovered(used).Select(row => row.Number)));
    }

    [Fact]
    public void Generic_format_does_not_decide_between_a_code_and_an_id() =>
        AssertRejected("--column: 'No', 'Customer'.", () =>
            Check("Series,No,Customer\nBER,0001,CUST-2000\n", "{series}-{id:0000}")
        );

    [Fact]
    public void Rows_after_the_start_of_a_long_file_are_checked_too()
    {
        var start = "No,Credits\n" + string.Concat(Enumerable.Range(1, 50_000).Select(id => $"R-{id},\n"));

        Assert.EndsWith("|R-49999|R-50000", Check(start), StringComparison.Ordinal);
        AssertRejected("Line 50002 shows that several columns", () => Check($"{start}R-50001,R-7\n"));
        AssertRejected("Line 50002 has a quote that is not closed", () => Check($"{start}R-50001,\"\n{start}"));
    }

    [Fact]
    public void Skipped_rows_are_reported()
    {
        var reader = CreateReader(Format, column: null);
        Read(reader, "Sales\n\nsequence,number\nother,7\nother,R-7\nbills,\nbills,R-1"u8.ToArray());

        Assert.Equal(
            [
                "Rows that are titles or totals: 1 (line 1).",
                "Rows without a number: 1 (line 6).",
                "Rows of other sequences: 1 (line 4).",
                "Rows of other sequences whose numbers have the same format: 1 (line 5).",
                "The file does not end with a line break. Check that it was not cut off.",
            ],
            reader.Notes
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Export_of_the_register_is_read_back(bool semicolons)
    {
        const string number = "+A,-\";=\\u0041-1";
        var csv = new RegisterCsvFormat(semicolons, HasByteOrderMark: true);

        Assert.Equal(
            number,
            Check(csv.Header + csv.FormatLine(Enumerable.Repeat(number, 16)), $"{number[..^1]}{{id}}")
        );
    }

    [Fact]
    public void Byte_order_mark_selects_the_encoding_and_other_bytes_matter_only_in_numbers()
    {
        Assert.Equal("Nº1", ReadBytes(Encoding.Unicode, "\uFEFFbills\tNº1\r\n", "Nº{id}"));
        Assert.Equal("Nº1", ReadBytes(Encoding.BigEndianUnicode, "\uFEFFNº1\r\n", "Nº{id}"));
        Assert.Equal("R-1", ReadBytes(Encoding.Latin1, "Kunde;Nº\r\nCafé;R-1\r\n", Format));
        AssertRejected("Windows-1252", () => ReadBytes(Encoding.Latin1, "Kunde;Nº\r\nCafé;Nº1\r\n", "Nº{id}"));

        static string ReadBytes(Encoding encoding, string file, string format) =>
            Assert.Single(Read(CreateReader(format, column: null), encoding.GetBytes(file))).Number!;
    }

    private static void AssertRejected(string cause, Func<string> read) =>
        Assert.Contains(cause, Assert.Throws<NumberFileException>(read).Message, StringComparison.Ordinal);

    private static NumberFileReader CreateReader(string format, string? column) =>
        new(NumberFileOptions.ForOneSequence("bills", new NumberShape([format]), column));

    private static string Check(string file, string format = Format, string? column = null) =>
        string.Join('|', Read(CreateReader(format, column), Encoding.UTF8.GetBytes(file)).Select(row => row.Number));

    private static string Resume(string file, string? sequence)
    {
        var shapes = new Dictionary<string, NumberShape>(StringComparer.Ordinal)
        {
            ["bills"] = new([Format]),
            ["orders"] = new([NumberShape.PlainIdFormat]),
        };
        var reader = new NumberFileReader(new(shapes, sequence, Column: null, ReadsAllSequences: true));
        return string.Join(
            '|',
            Read(reader, Encoding.UTF8.GetBytes(file)).Select(row => $"{row.Sequence} {row.Number}")
        );
    }

    private static List<NumberRow> Read(NumberFileReader reader, byte[] file)
    {
        using var stream = new MemoryStream(file);
        return [.. reader.Read(stream)];
    }
}
