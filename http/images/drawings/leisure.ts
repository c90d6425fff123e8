/** Instruments, books, and whatever comes in a parcel. */
const cover = (inner: string): string =>
  `<path class="s" d="M128 36h156v226H128z"/><path class="w" d="M132 34h148v220H132z"/><rect class="m" x="120" y="28" width="152" height="222" rx="4"/><path class="d" d="M124 28h14v222h-14c-2 0-4-2-4-4V32c0-2 2-4 4-4z"/>${inner}`

export const leisure = {
  oud: `<g transform="translate(14 22) rotate(36 200 150) translate(28 20) scale(0.86)"><path class="s" d="M206 92c66 18 88 64 88 106 0 46-38 76-86 76s-86-30-86-76c0-42 20-88 84-106z"/><path class="d" d="M190-20h20V120h-20z"/><path class="d" d="M190-20h20l26-34-14-10z"/><path class="m" d="M200 84c66 18 88 64 88 106 0 46-38 76-88 76s-88-30-88-76c0-42 22-88 88-106z"/>
    <circle class="k" cx="200" cy="168" r="26"/><circle class="oa" cx="200" cy="168" r="31"/><path class="d" d="M164 226h72v9h-72z"/><path class="v" d="M195-10v240M200-10v240M205-10v240"/><path class="h" d="M200 84c-44 26-64 80-44 170-28-12-44-36-44-64 0-42 22-88 88-106z"/></g>`,
  'frame drum': `<circle class="s" cx="206" cy="158" r="112"/><circle class="d" cx="200" cy="150" r="112"/><circle class="m" cx="200" cy="150" r="104"/><circle class="skin" cx="200" cy="150" r="92"/><circle class="oa" cx="200" cy="150" r="64"/><path class="a" d="M200 108l10 32 32 10-32 10-10 32-10-32-32-10 32-10z"/><g class="buckle"><circle cx="200" cy="48" r="8"/><circle cx="302" cy="150" r="8"/><circle cx="200" cy="252" r="8"/><circle cx="98" cy="150" r="8"/></g>`,
  'goblet drum': `<ellipse class="s" cx="200" cy="262" rx="70" ry="7"/><path class="m" d="M112 66h176c0 68-60 66-60 116 0 30 22 48 30 78H142c8-30 30-48 30-78 0-50-60-48-60-116z"/><path class="h" d="M112 66h40c0 60 40 70 40 116 0 34-18 48-22 78h-28c8-30 30-48 30-78 0-50-60-48-60-116z"/><ellipse class="d" cx="200" cy="64" rx="90" ry="24"/><ellipse class="skin" cx="200" cy="60" rx="82" ry="19"/><path class="oa" d="M126 106c40 18 108 18 148 0M174 186c16 6 36 6 52 0"/>`,
  flute: `<g transform="rotate(-34 200 150)"><rect class="s" x="46" y="144" width="312" height="26" rx="10"/><rect class="m" x="42" y="134" width="316" height="28" rx="10"/><path class="h" d="M52 134h296c6 0 10 4 10 8H42c0-4 4-8 10-8z"/><g class="k"><circle cx="186" cy="148" r="7"/><circle cx="214" cy="148" r="7"/><circle cx="242" cy="148" r="7"/><circle cx="280" cy="148" r="7"/><circle cx="308" cy="148" r="7"/></g><path class="a" d="M66 134h10v28H66zM120 134h8v28h-8zM330 134h10v28h-10z"/></g>`,
  cymbals: `<ellipse class="s" cx="138" cy="202" rx="82" ry="14"/><ellipse class="s" cx="272" cy="234" rx="82" ry="14"/><path class="oa" d="M132 128c20-80 110-70 140 30"/><ellipse class="buckle" cx="132" cy="164" rx="80" ry="34"/><ellipse class="m" cx="132" cy="160" rx="80" ry="34"/><path class="l" d="M100 156c0-34 64-34 64 0 0 14-64 14-64 0z"/><ellipse class="buckle" cx="268" cy="196" rx="80" ry="34"/><ellipse class="m" cx="268" cy="192" rx="80" ry="34"/><path class="l" d="M236 188c0-34 64-34 64 0 0 14-64 14-64 0z"/>`,
  cookbook: cover(
    `<circle class="w" cx="206" cy="156" r="46"/><circle class="l" cx="206" cy="156" r="32"/><path class="a" d="M206 136c18 14 18 26 0 40-18-14-18-26 0-40z"/><path class="w" d="M158 56h96v10h-96zM172 76h68v7h-68z"/><path class="ow" d="M158 222h96"/>`,
  ),
  journal: cover(
    `<path class="a" d="M246 28h12v222h-12z"/><path class="w" d="M154 74h76v50h-76z"/><path class="oa" d="M164 92h56M164 106h40"/><circle class="ow" cx="192" cy="186" r="30"/><path class="w" d="M192 162l9 24-9 24-9-24z"/>`,
  ),
  tales: cover(
    `<path class="oa" d="M150 42h110v194H150z"/><path class="l" d="M160 210v-64c0-28 20-36 45-60 25 24 45 32 45 60v64z"/><path class="d" d="M184 210v-40c0-26 42-26 42 0v40z"/><path class="w" d="M232 62a18 18 0 1 1-20-14 14 14 0 0 0 20 14z"/>`,
  ),
  patterns: cover(
    `<path class="w" d="M205 62l14 36 36-14-14 36 36 14-36 14 14 36-36-14-14 36-14-36-36 14 14-36-36-14 36-14-14-36 36 14z" transform="translate(0 8) scale(1 1)"/><circle class="a" cx="205" cy="142" r="20"/><path class="w" d="M166 226h78v8h-78z"/>`,
  ),
  notebook: cover(
    `<path class="w" d="M156 78h96v64h-96z"/><path class="oa" d="M168 100h72M168 118h48"/><path class="a" d="M214 250h16v22l-8-8-8 8z"/>`,
  ),
  ball: `<ellipse class="s" cx="200" cy="252" rx="84" ry="8"/><circle class="m" cx="200" cy="152" r="98"/><path class="oa" d="M104 136c60 30 130 30 192 0M200 54c-40 60-40 130 0 196M200 54c40 60 40 130 0 196"/><path class="h" d="M200 54c-60 20-80 110-44 185A98 98 0 0 1 200 54z"/>`,
  toy: `<ellipse class="s" cx="200" cy="254" rx="92" ry="8"/><circle class="m" cx="146" cy="66" r="24"/><circle class="m" cx="254" cy="66" r="24"/><ellipse class="m" cx="200" cy="200" rx="70" ry="52"/><circle class="m" cx="200" cy="106" r="66"/><ellipse class="l" cx="200" cy="128" rx="28" ry="22"/><path class="k" d="M190 116h20l-10 12z"/><g class="k"><circle cx="174" cy="98" r="7"/><circle cx="226" cy="98" r="7"/></g><ellipse class="l" cx="200" cy="206" rx="40" ry="34"/><ellipse class="m" cx="140" cy="236" rx="28" ry="18"/><ellipse class="m" cx="260" cy="236" rx="28" ry="18"/>`,
  device: `<ellipse class="s" cx="200" cy="256" rx="120" ry="8"/><rect class="k" x="96" y="58" width="208" height="140" rx="10"/><rect class="m" x="106" y="68" width="188" height="120" rx="4"/><path class="h" d="M106 68h80l-56 120h-24z"/><path class="d" d="M186 198h28l6 40h-40z"/><path class="d" d="M142 236h116v14H142z"/>`,
  watch: `<path class="m" d="M162 26h76l-8 62h-60zM170 210h60l8 62h-76z"/><circle class="buckle" cx="200" cy="150" r="66"/><circle class="w" cx="200" cy="150" r="62"/><circle class="l" cx="200" cy="150" r="50"/><path class="od" d="M200 150v-32M200 150l22 12"/><circle class="a" cx="200" cy="150" r="6"/><rect class="d" x="270" y="142" width="12" height="16" rx="4"/>`,
  tent: `<ellipse class="s" cx="200" cy="246" rx="156" ry="9"/><path class="m" d="M200 56l144 188H56z"/><path class="h" d="M200 56L56 244h70z"/><path class="k" d="M200 108l44 136h-88z"/><path class="l" d="M200 108l-44 136h-22zM200 108l44 136h22z"/><path class="oa" d="M200 56V34"/>`,
  parcel: `<ellipse class="s" cx="200" cy="252" rx="116" ry="9"/><rect class="m" x="96" y="108" width="208" height="140" rx="6"/><path class="h" d="M96 114c0-4 2-6 6-6h30v140h-30c-4 0-6-2-6-6z"/><rect class="d" x="86" y="86" width="228" height="36" rx="6"/><path class="a" d="M184 86h32v162h-32z"/><path class="a" d="M200 86c-20-54-80-46-68-16 6 14 40 16 68 16zM200 86c20-54 80-46 68-16-6 14-40 16-68 16z"/><path class="d" d="M190 74h20v16h-20z"/>`,
}
