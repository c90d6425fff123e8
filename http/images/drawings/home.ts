/** Things for the house: lamps, rugs and furniture. The classes are explained in drawing.ts. */
export const home = {
  'hanging lantern': `<path class="o" d="M200 0v62"/><path class="d" d="M180 62h40l10 16h-60z"/>
    <path class="m" d="M170 78h60l28 62-28 66h-60l-28-66z"/><path class="h" d="M170 78h22l-12 62 12 66h-22l-28-66z"/>
    <path class="d" d="M170 206h60l-8 14h-44z"/><circle class="a" cx="200" cy="228" r="8"/>
    <path class="g" d="M120 110l-26-12M116 144H86M280 110l26-12M284 144h30M124 180l-24 14M276 180l24 14"/>`,
  'table lamp': `<ellipse class="s" cx="200" cy="252" rx="74" ry="8"/><path class="m" d="M160 60h80l34 82H126z"/>
    <path class="h" d="M160 60h26l-20 82h-40z"/><path class="d" d="M194 142h12v26h-12z"/>
    <path class="c" d="M200 166c34 0 40 26 26 48-8 12-8 22-2 34h-48c6-12 6-22-2-34-14-22-8-48 26-48z"/>
    <path class="h" d="M184 174c-16 10-14 28-6 42 6 10 6 20 2 32h-4c6-12 6-22-2-34-12-18-8-34 10-40z"/>
    <rect class="d" x="160" y="244" width="80" height="10" rx="5"/>`,
  'wall sconce': `<rect class="d" x="178" y="88" width="44" height="130" rx="22"/><path class="o" d="M200 190c0 26 46 26 46-4"/>
    <path class="m" d="M206 96h80l-16 84h-48z"/><path class="h" d="M206 96h20l2 84h-6z"/><path class="d" d="M218 180h56l-6 12h-44z"/>
    <circle class="a" cx="200" cy="108" r="6"/><path class="g" d="M246 80V54M216 78l-14-20M276 78l14-20"/>`,
  'candle lantern': `<ellipse class="s" cx="200" cy="252" rx="72" ry="8"/><path class="o" d="M170 72c0-44 60-44 60 0"/>
    <path class="d" d="M156 92l44-30 44 30z"/><rect class="m" x="150" y="92" width="100" height="146" rx="4"/>
    <rect class="w" x="166" y="106" width="68" height="118" rx="3"/><rect class="l" x="186" y="160" width="28" height="64"/>
    <path class="a" d="M200 124c14 18 12 34 0 34s-14-16 0-34z"/><path class="h" d="M166 106h16v118h-16z"/>
    <rect class="d" x="142" y="236" width="116" height="14" rx="4"/>`,
  'floor lamp': `<ellipse class="s" cx="200" cy="264" rx="62" ry="7"/><path class="m" d="M166 26h68l26 66H140z"/>
    <path class="h" d="M166 26h22l-16 66h-32z"/><path class="d" d="M196 92h8v160h-8z"/><circle class="a" cx="200" cy="150" r="9"/>
    <path class="d" d="M152 262c0-16 96-16 96 0z"/>`,
  rug: `<path class="s" d="M96 66h220v184H96z"/><rect class="m" x="90" y="58" width="220" height="184"/>
    <path class="oa" d="M104 72h192v156H104z"/><path class="a" d="M200 96l62 54-62 54-62-54z"/><path class="l" d="M200 116l40 34-40 34-40-34z"/>
    <path class="d" d="M200 134l18 16-18 16-18-16z"/><path class="f" d="M90 50h220M90 250h220"/>`,
  'pile rug': `<ellipse class="s" cx="204" cy="156" rx="126" ry="104"/><ellipse class="m" cx="200" cy="150" rx="126" ry="104"/>
    <ellipse class="oa" cx="200" cy="150" rx="106" ry="86"/><ellipse class="l" cx="200" cy="150" rx="72" ry="56"/>
    <path class="a" d="M200 104l16 30 40 16-40 16-16 30-16-30-40-16 40-16z"/><circle class="d" cx="200" cy="150" r="10"/>`,
  runner: `<path class="s" d="M150 34h112v246H150z"/><rect class="m" x="144" y="26" width="112" height="246"/><path class="oa" d="M156 38h88v222h-88z"/>
    <path class="a" d="M200 54l30 32-30 32-30-32zM200 117l30 32-30 32-30-32zM200 180l30 32-30 32-30-32z"/>
    <path class="l" d="M200 70l14 16-14 16-14-16zM200 133l14 16-14 16-14-16zM200 196l14 16-14 16-14-16z"/><path class="f" d="M144 20h112M144 278h112"/>`,
  'prayer rug': `<path class="s" d="M122 36h168v238H122z"/><rect class="m" x="116" y="28" width="168" height="238"/><path class="oa" d="M128 40h144v214H128z"/>
    <path class="l" d="M144 240V130c0-30 32-40 56-74 24 34 56 44 56 74v110z"/><path class="a" d="M196 86h8v34h-8z"/>
    <path class="d" d="M186 120h28l8 30-22 18-22-18z"/><path class="f" d="M116 20h168M116 274h168"/>`,
  cushion: `<ellipse class="s" cx="200" cy="244" rx="104" ry="9"/><path class="m" d="M104 74c34 12 158 12 192 0 16-4 20 4 16 18-12 42-12 86 0 128 4 16-2 22-16 18-34-10-158-10-192 0-14 4-20-2-16-18 12-42 12-86 0-128-4-14 0-22 16-18z"/>
    <path class="oa" d="M124 96c30 8 122 8 152 0-8 38-8 78 0 120-30-6-122-6-152 0 8-42 8-82 0-120z"/><path class="h" d="M104 74c20 8 60 10 96 9-50 18-74 70-84 152-8 3-18 4-28 3 12-60 12-104 0-146-4-14 0-22 16-18z"/>`,
  pouffe: `<ellipse class="s" cx="200" cy="250" rx="112" ry="9"/><path class="m" d="M92 160c0-78 216-78 216 0 0 60-20 90-108 90S92 220 92 160z"/>
    <path class="o" d="M200 102c-60 20-70 100-50 144M200 102c60 20 70 100 50 144M200 102v148M200 102c-76 4-102 40-104 80M200 102c76 4 102 40 104 80"/>
    <circle class="a" cx="200" cy="104" r="13"/><path class="h" d="M98 170c2-34 34-58 74-66-32 24-46 74-38 134-26-12-36-36-36-68z"/>`,
  sofa: `<ellipse class="s" cx="200" cy="250" rx="140" ry="9"/><rect class="m" x="84" y="96" width="232" height="100" rx="22"/>
    <rect class="l" x="104" y="160" width="94" height="46" rx="10"/><rect class="l" x="202" y="160" width="94" height="46" rx="10"/>
    <path class="m" d="M58 152c0-26 46-26 46 0v56h192v-56c0-26 46-26 46 0v74H58z"/><path class="h" d="M58 152c0-26 46-26 46 0h-14c-12 0-16 6-16 20v54H58z"/>
    <path class="d" d="M78 226h16l-6 24h-8zM306 226h16l-2 24h-8z"/><rect class="a" x="118" y="118" width="50" height="46" rx="8" transform="rotate(-12 143 141)"/>`,
  chair: `<ellipse class="s" cx="200" cy="258" rx="76" ry="8"/><path class="m" d="M148 44c30-10 74-10 104 0l-8 106h-88z"/><path class="h" d="M148 44c12-4 24-6 36-7l-8 113h-20z"/>
    <rect class="l" x="138" y="148" width="124" height="24" rx="10"/><path class="d" d="M146 172h14l-10 84h-12zM240 172h14l8 84h-12zM168 172h64v12h-64z"/>`,
  table: `<ellipse class="s" cx="200" cy="252" rx="132" ry="9"/><rect class="m" x="70" y="112" width="260" height="22" rx="8"/><path class="h" d="M78 112h244v7H78z"/>
    <path class="d" d="M96 134h18l-10 116H92zM286 134h18l4 116h-12zM114 134h172v14H114z"/><path class="a" d="M176 78h48l-8 34h-32z"/><path class="c" d="M200 78c-26-6-26-34-8-40 2 14 8 20 8 40zm0 0c24-8 30-30 14-42-8 12-14 22-14 42z"/>`,
  bed: `<ellipse class="s" cx="200" cy="250" rx="140" ry="9"/><rect class="d" x="66" y="70" width="16" height="176" rx="6"/><rect class="d" x="318" y="130" width="16" height="116" rx="6"/>
    <rect class="w" x="78" y="150" width="246" height="66" rx="12"/><rect class="l" x="90" y="124" width="76" height="40" rx="14"/><path class="m" d="M160 146h164v72H150c0-40 0-58 10-72z"/><rect class="d" x="78" y="214" width="246" height="14"/>`,
  candle: `<ellipse class="s" cx="200" cy="250" rx="64" ry="8"/><rect class="m" x="150" y="124" width="100" height="124" rx="12"/><rect class="w" x="164" y="162" width="72" height="50" rx="4"/>
    <path class="o" d="M200 124v-18"/><path class="a" d="M200 48c24 30 20 58 0 58s-22-28 0-58z"/><path class="h" d="M150 136c0-8 4-12 12-12h10v124h-10c-8 0-12-4-12-12z"/><path class="oa" d="M178 186h44"/>`,
  plant: `<ellipse class="s" cx="200" cy="252" rx="62" ry="8"/><path class="leaf" d="M200 170C150 170 122 132 126 84c44 6 70 38 74 86zM200 170c50 0 78-38 74-86-44 6-70 38-74 86zM200 170c-30-38-30-92 0-126 30 34 30 88 0 126z"/>
    <path class="h" d="M200 170c-30-38-30-92 0-126z"/><path class="m" d="M144 170h112l-14 80h-84z"/><path class="d" d="M138 164h124v18H138z"/>`,
}
