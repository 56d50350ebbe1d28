using System.Collections.Frozen;
using System.Globalization;
using System.Text;

namespace LockService.Contracts;

/// <summary>
/// Whether a text is in normalization form C, in which each letter is spelled in one way (Unicode Standard Annex 15). .NET does not know that where it runs without the
/// data of ICU, as in small containers. The tables are made from UnicodeData.txt of Unicode 14, for letters, marks and digits.
/// </summary>
internal static class NormalFormC
{
    /// <summary>Characters that this form never has, since others stand for them.</summary>
    private const string Replaced =
        "340-341 343-344 374 958-95f 9dc-9dd 9df a33 a36 a59-a5b a5e b5c-b5d f43 f4d f52 f57 f5c f69 f73 f75-f76 f78 f81 f93 f9d fa2 fa7 fac fb9 1f71 1f73 "
        + "1f75 1f77 1f79 1f7b 1f7d 1fbb 1fbe 1fc9 1fcb 1fd3 1fdb 1fe3 1feb 1ff9 1ffb 2126 212a-212b f900-fa0d fa10 fa12 fa15-fa1e fa20 fa22 fa25-fa26 fa2a-fa6d "
        + "fa70-fad9 fb1d fb1f fb2a-fb36 fb38-fb3c fb3e fb40-fb41 fb43-fb44 fb46-fb4e 2f800-2fa1d";

    /// <summary>Marks by their combining class: marks of one letter stand in the order of their classes.</summary>
    private const string Classes =
        "1:334-338,1cd4,1ce2-1ce8,20d2-20d3,20d8-20da,20e5-20e6,20ea-20eb,10a39,16af0-16af4,1bc9e,1d167-1d169 6:16ff0-16ff1 7:93c,9bc,a3c,abc,b3c,c3c,cbc,1037,"
        + "1b34,1be6,1c37,a9b3,110ba,11173,111ca,11236,112e9,1133b-1133c,11446,114c3,115c0,116b7,1183a,11943,11d42,1e94a 8:3099-309a 9:94d,9cd,a4d,acd,b4d,bcd,"
        + "c4d,ccd,d3b-d3c,d4d,dca,e3a,eba,f84,1039-103a,1714-1715,1734,17d2,1a60,1b44,1baa-1bab,1bf2-1bf3,2d7f,a806,a82c,a8c4,a953,a9c0,aaf6,abed,10a3f,11046,"
        + "11070,1107f,110b9,11133-11134,111c0,11235,112ea,1134d,11442,114c2,115bf,1163f,116b6,1172b,11839,1193d-1193e,119e0,11a34,11a47,11a99,11c3f,11d44-11d45,"
        + "11d97 10:5b0 11:5b1 12:5b2 13:5b3 14:5b4 15:5b5 16:5b6 17:5b7 18:5b8,5c7 19:5b9-5ba 20:5bb 21:5bc 22:5bd 23:5bf 24:5c1 25:5c2 26:fb1e 27:64b,8f0 "
        + "28:64c,8f1 29:64d,8f2 30:618,64e 31:619,64f 32:61a,650 33:651 34:652 35:670 36:711 84:c55 91:c56 103:e38-e39 107:e48-e4b 118:eb8-eb9 122:ec8-ecb "
        + "129:f71 130:f72,f7a-f7d,f80 132:f74 202:321-322,327-328,1dd0 214:1dce 216:31b,f39,1d165-1d166,1d16e-1d172 218:1dfa,302a 220:316-319,31c-320,323-326,"
        + "329-333,339-33c,347-349,34d-34e,353-356,359-35a,591,596,59b,5a2-5a7,5aa,5c5,655-656,65c,65f,6e3,6ea,6ed,731,734,737-739,73b-73c,73e,742,744,746,748,"
        + "7f2,7fd,859-85b,899-89b,8cf-8d3,8e3,8e6,8e9,8ed-8ef,8f6,8f9-8fa,952,f18-f19,f35,f37,fc6,108d,193b,1a18,1a7f,1ab5-1aba,1abd,1abf-1ac0,1ac3-1ac4,1aca,"
        + "1b6c,1cd5-1cd9,1cdc-1cdf,1ced,1dc2,1dca,1dcf,1df9,1dfd,1dff,20e8,20ec-20ef,a92b-a92d,aab4,fe27-fe2d,101fd,102e0,10a0d,10a3a,10ae6,10f46-10f47,10f4b,"
        + "10f4d-10f50,10f83,10f85,1d17b-1d182,1d18a-1d18b,1e8d0-1e8d6 222:59a,5ad,1939,302d 224:302e-302f 226:1d16d 228:5ae,18a9,1df7-1df8,302b 230:300-314,"
        + "33d-344,346,34a-34c,350-352,357,35b,363-36f,483-487,592-595,597-599,59c-5a1,5a8-5a9,5ab-5ac,5af,5c4,610-617,653-654,657-65b,65d-65e,6d6-6dc,6df-6e2,"
        + "6e4,6e7-6e8,6eb-6ec,730,732-733,735-736,73a,73d,73f-741,743,745,747,749-74a,7eb-7f1,7f3,816-819,81b-823,825-827,829-82d,898,89c-89f,8ca-8ce,8d4-8e1,"
        + "8e4-8e5,8e7-8e8,8ea-8ec,8f3-8f5,8f7-8f8,8fb-8ff,951,953-954,9fe,f82-f83,f86-f87,135d-135f,17dd,193a,1a17,1a75-1a7c,1ab0-1ab4,1abb-1abc,1ac1-1ac2,"
        + "1ac5-1ac9,1acb-1ace,1b6b,1b6d-1b73,1cd0-1cd2,1cda-1cdb,1ce0,1cf4,1cf8-1cf9,1dc0-1dc1,1dc3-1dc9,1dcb-1dcc,1dd1-1df5,1dfb,1dfe,20d0-20d1,20d4-20d7,"
        + "20db-20dc,20e1,20e7,20e9,20f0,2cef-2cf1,2de0-2dff,a66f,a674-a67d,a69e-a69f,a6f0-a6f1,a8e0-a8f1,aab0,aab2-aab3,aab7-aab8,aabe-aabf,aac1,fe20-fe26,"
        + "fe2e-fe2f,10376-1037a,10a0f,10a38,10ae5,10d24-10d27,10eab-10eac,10f48-10f4a,10f4c,10f82,10f84,11100-11102,11366-1136c,11370-11374,1145e,16b30-16b36,"
        + "1d185-1d189,1d1aa-1d1ad,1d242-1d244,1e000-1e006,1e008-1e018,1e01b-1e021,1e023-1e024,1e026-1e02a,1e130-1e136,1e2ae,1e2ec-1e2ef,1e944-1e949 232:315,31a,"
        + "358,1df6,302c 233:35c,35f,362,1dfc 234:35d-35e,360-361,1dcd 240:345";

    /// <summary>By the second of two characters the first ones with which it becomes one.</summary>
    private const string Composed =
        "300:41,45,49,4e-4f,55,57,59,61,65,69,6e-6f,75,77,79,c2,ca,d4,dc,e2,ea,f4,fc,102-103,112-113,14c-14d,1a0-1a1,1af-1b0,391,395,397,399,39f,3a5,3a9,3b1,"
        + "3b5,3b7,3b9,3bf,3c5,3c9-3cb,415,418,435,438,1f00-1f01,1f08-1f09,1f10-1f11,1f18-1f19,1f20-1f21,1f28-1f29,1f30-1f31,1f38-1f39,1f40-1f41,1f48-1f49,"
        + "1f50-1f51,1f59,1f60-1f61,1f68-1f69 301:41,43,45,47,49,4b-50,52-53,55,57,59-5a,61,63,65,67,69,6b-70,72-73,75,77,79-7a,c2,c5-c7,ca,cf,d4-d5,d8,dc,e2,"
        + "e5-e7,ea,ef,f4-f5,f8,fc,102-103,112-113,14c-14d,168-169,1a0-1a1,1af-1b0,391,395,397,399,39f,3a5,3a9,3b1,3b5,3b7,3b9,3bf,3c5,3c9-3cb,3d2,413,41a,433,"
        + "43a,1f00-1f01,1f08-1f09,1f10-1f11,1f18-1f19,1f20-1f21,1f28-1f29,1f30-1f31,1f38-1f39,1f40-1f41,1f48-1f49,1f50-1f51,1f59,1f60-1f61,1f68-1f69 302:41,43,"
        + "45,47-4a,4f,53,55,57,59-5a,61,63,65,67-6a,6f,73,75,77,79-7a,1ea0-1ea1,1eb8-1eb9,1ecc-1ecd 303:41,45,49,4e-4f,55-56,59,61,65,69,6e-6f,75-76,79,c2,ca,"
        + "d4,e2,ea,f4,102-103,1a0-1a1,1af-1b0 304:41,45,47,49,4f,55,59,61,65,67,69,6f,75,79,c4,c6,d5-d6,dc,e4,e6,f5-f6,fc,1ea-1eb,226-227,22e-22f,391,399,3a5,"
        + "3b1,3b9,3c5,418,423,438,443,1e36-1e37,1e5a-1e5b 306:41,45,47,49,4f,55,61,65,67,69,6f,75,228-229,391,399,3a5,3b1,3b9,3c5,410,415-416,418,423,430,"
        + "435-436,438,443,1ea0-1ea1 307:41-49,4d-50,52-54,57-5a,61-68,6d-70,72-74,77-7a,15a-15b,160-161,17f,1e62-1e63 308:41,45,48-49,4f,55,57-59,61,65,68-69,"
        + "6f,74-75,77-79,d5,f5,16a-16b,399,3a5,3b9,3c5,3d2,406,410,415-418,41e,423,427,42b,42d,430,435-438,43e,443,447,44b,44d,456,4d8-4d9,4e8-4e9 309:41,45,49,"
        + "4f,55,59,61,65,69,6f,75,79,c2,ca,d4,e2,ea,f4,102-103,1a0-1a1,1af-1b0 30a:41,55,61,75,77,79 30b:4f,55,6f,75,423,443 30c:41,43-45,47-49,4b-4c,4e-4f,"
        + "52-55,5a,61,63-65,67-6c,6e-6f,72-75,7a,dc,fc,1b7,292 30f:41,45,49,4f,52,55,61,65,69,6f,72,75,474-475 311:41,45,49,4f,52,55,61,65,69,6f,72,75 313:391,"
        + "395,397,399,39f,3a9,3b1,3b5,3b7,3b9,3bf,3c1,3c5,3c9 314:391,395,397,399,39f,3a1,3a5,3a9,3b1,3b5,3b7,3b9,3bf,3c1,3c5,3c9 31b:4f,55,6f,75 323:41-42,"
        + "44-45,48-49,4b-4f,52-57,59-5a,61-62,64-65,68-69,6b-6f,72-77,79-7a,1a0-1a1,1af-1b0 324:55,75 325:41,61 326:53-54,73-74 327:43-45,47-48,4b-4c,4e,52-54,"
        + "63-65,67-68,6b-6c,6e,72-74 328:41,45,49,4f,55,61,65,69,6f,75 32d:44-45,4c,4e,54-55,64-65,6c,6e,74-75 32e:48,68 330:45,49,55,65,69,75 331:42,44,4b-4c,"
        + "4e,52,54,5a,62,64,68,6b-6c,6e,72,74,7a 342:3b1,3b7,3b9,3c5,3c9-3cb,1f00-1f01,1f08-1f09,1f20-1f21,1f28-1f29,1f30-1f31,1f38-1f39,1f50-1f51,1f59,"
        + "1f60-1f61,1f68-1f69 345:391,397,3a9,3ac,3ae,3b1,3b7,3c9,3ce,1f00-1f0f,1f20-1f2f,1f60-1f70,1f74,1f7c,1fb6,1fc6,1ff6 653:627 654:627,648,64a,6c1,6d2,"
        + "6d5 655:627 93c:928,930,933 9be:9c7 9d7:9c7 b3e:b47 b56:b47 b57:b47 bbe:bc6-bc7 bd7:b92,bc6 c56:c46 cc2:cc6 cd5:cbf,cc6,cca cd6:cc6 d3e:d46-d47 "
        + "d57:d46 dca:dd9,ddc dcf:dd9 ddf:dd9 102e:1025 1b35:1b05,1b07,1b09,1b0b,1b0d,1b11,1b3a,1b3c,1b3e-1b3f,1b42 3099:3046,304b,304d,304f,3051,3053,3055,"
        + "3057,3059,305b,305d,305f,3061,3064,3066,3068,306f,3072,3075,3078,307b,309d,30a6,30ab,30ad,30af,30b1,30b3,30b5,30b7,30b9,30bb,30bd,30bf,30c1,30c4,30c6,"
        + "30c8,30cf,30d2,30d5,30d8,30db,30ef-30f2,30fd 309a:306f,3072,3075,3078,307b,30cf,30d2,30d5,30d8,30db 110ba:11099,1109b,110a5 11127:11131-11132 "
        + "1133e:11347 11357:11347 114b0:114b9 114ba:114b9 114bd:114b9 115af:115b8-115b9 11930:11935";

    private const int FirstLead = 0x1100;
    private const int LastLead = 0x1112;
    private const int FirstVowel = 0x1161;
    private const int LastVowel = 0x1175;
    private const int FirstTail = 0x11A8;
    private const int LastTail = 0x11C2;
    private const int FirstSyllable = 0xAC00;
    private const int LastSyllable = 0xD7A3;
    private const int TailsOfSyllable = 28;

    private static readonly Lazy<FrozenSet<int>> s_replaced = new(() => Replaced.Split(' ').SelectMany(Range).ToFrozenSet());

    private static readonly Lazy<FrozenDictionary<int, int>> s_classes = new(() =>
        Groups(Classes)
            .SelectMany(group =>
                group.Members.Select(member => KeyValuePair.Create(member, int.Parse(group.Key, CultureInfo.InvariantCulture)))
            )
            .ToFrozenDictionary()
    );

    private static readonly Lazy<FrozenSet<(int, int)>> s_composed = new(() =>
        Groups(Composed).SelectMany(group => group.Members.Select(member => (member, Hex(group.Key)))).ToFrozenSet()
    );

    internal static bool Has(string text)
    {
        int letter = -1;
        int before = 0;
        foreach (Rune rune in text.EnumerateRunes())
        {
            int here = s_classes.Value.GetValueOrDefault(rune.Value);
            bool isNext = before == 0 || before < here;
            if (s_replaced.Value.Contains(rune.Value) || (here > 0 && before > here) || (isNext && Compose(letter, rune.Value)))
            {
                return false;
            }

            letter = here == 0 ? rune.Value : letter;
            before = here;
        }

        return true;
    }

    private static bool Compose(int first, int second) =>
        second switch
        {
            >= FirstVowel and <= LastVowel => first is >= FirstLead and <= LastLead,
            >= FirstTail and <= LastTail => first is >= FirstSyllable and <= LastSyllable && (first - FirstSyllable) % TailsOfSyllable == 0,
            _ => s_composed.Value.Contains((first, second)),
        };

    private static IEnumerable<(string Key, IEnumerable<int> Members)> Groups(string text) =>
        text.Split(' ').Select(group => group.Split(':')).Select(parts => (parts[0], parts[1].Split(',').SelectMany(Range)));

    private static IEnumerable<int> Range(string text) =>
        text.Split('-') is [var first, var last] ? Enumerable.Range(Hex(first), Hex(last) - Hex(first) + 1) : [Hex(text)];

    private static int Hex(string text) => int.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
}
