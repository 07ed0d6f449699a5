/** Slack's and GitHub's short names, each before its emoji. Made by scripts/emoji.ts from emojibase-data 17.0.0 (MIT). */
export const EMOJI_NAMES = `
+1 👍 -1 👎 100 💯 1234 🔢 1st_place_medal 🥇 2nd_place_medal 🥈 3rd_place_medal 🥉 8ball 🎱 a 🅰️ ab 🆎 abacus 🧮
abc 🔤 abcd 🔡 accept 🉑 accordion 🪗 adhesive_bandage 🩹 admission_tickets 🎟️ adult 🧑 aerial_tramway 🚡
afghanistan 🇦🇫 airplane ✈️ airplane_arriving 🛬 airplane_departure 🛫 aland_islands 🇦🇽 alarm_clock ⏰
albania 🇦🇱 alembic ⚗️ algeria 🇩🇿 alien 👽 ambulance 🚑 american_samoa 🇦🇸 amphora 🏺 anatomical_heart 🫀
anchor ⚓ andorra 🇦🇩 angel 👼 anger 💢 angola 🇦🇴 angry 😠 anguilla 🇦🇮 anguished 😧 ant 🐜 antarctica 🇦🇶
antigua_barbuda 🇦🇬 apple 🍎 aquarius ♒ argentina 🇦🇷 aries ♈ armenia 🇦🇲 arrow_backward ◀️ arrow_double_down ⏬
arrow_double_up ⏫ arrow_down ⬇️ arrow_down_small 🔽 arrow_forward ▶️ arrow_heading_down ⤵️ arrow_heading_up ⤴️
arrow_left ⬅️ arrow_lower_left ↙️ arrow_lower_right ↘️ arrow_right ➡️ arrow_right_hook ↪️ arrow_up ⬆️
arrow_up_down ↕️ arrow_up_small 🔼 arrow_upper_left ↖️ arrow_upper_right ↗️ arrows_clockwise 🔃
arrows_counterclockwise 🔄 art 🎨 articulated_lorry 🚛 artificial_satellite 🛰️ artist 🧑‍🎨 aruba 🇦🇼
ascension_island 🇦🇨 asterisk *️⃣ astonished 😲 astronaut 🧑‍🚀 athletic_shoe 👟 atm 🏧 atom_symbol ⚛️
australia 🇦🇺 austria 🇦🇹 auto_rickshaw 🛺 avocado 🥑 axe 🪓 azerbaijan 🇦🇿 b 🅱️ baby 👶 baby_bottle 🍼
baby_chick 🐤 baby_symbol 🚼 back 🔙 bacon 🥓 badger 🦡 badminton 🏸 badminton_racquet_and_shuttlecock 🏸 bagel 🥯
baggage_claim 🛄 baguette_bread 🥖 bahamas 🇧🇸 bahrain 🇧🇭 balance_scale ⚖️ bald_man 👨‍🦲 bald_person 🧑‍🦲
bald_woman 👩‍🦲 ballet_shoes 🩰 balloon 🎈 ballot_box 🗳️ ballot_box_with_ballot 🗳️ ballot_box_with_check ☑️
bamboo 🎍 banana 🍌 bangbang ‼️ bangladesh 🇧🇩 banjo 🪕 bank 🏦 bar_chart 📊 barbados 🇧🇧 barber 💈
barely_sunny 🌥️ baseball ⚾ basket 🧺 basketball 🏀 basketball_man ⛹️‍♂️ basketball_woman ⛹️‍♀️ bat 🦇 bath 🛀
bathtub 🛁 battery 🔋 beach_umbrella 🏖️ beach_with_umbrella 🏖️ beans 🫘 bear 🐻 bearded_person 🧔 beaver 🦫
bed 🛏️ bee 🐝 beer 🍺 beers 🍻 beetle 🪲 beginner 🔰 belarus 🇧🇾 belgium 🇧🇪 belize 🇧🇿 bell 🔔 bell_pepper 🫑
bellhop_bell 🛎️ benin 🇧🇯 bento 🍱 bermuda 🇧🇲 beverage_box 🧃 bhutan 🇧🇹 bicyclist 🚴 bike 🚲 biking_man 🚴‍♂️
biking_woman 🚴‍♀️ bikini 👙 billed_cap 🧢 biohazard ☣️ biohazard_sign ☣️ bird 🐦 birthday 🎂 bison 🦬 biting_lip 🫦
black_bird 🐦‍⬛ black_cat 🐈‍⬛ black_circle ⚫ black_circle_for_record ⏺️ black_flag 🏴 black_heart 🖤 black_joker 🃏
black_large_square ⬛ black_left_pointing_double_triangle_with_vertical_bar ⏮️ black_medium_small_square ◾
black_medium_square ◼️ black_nib ✒️ black_right_pointing_double_triangle_with_vertical_bar ⏭️
black_right_pointing_triangle_with_double_vertical_bar ⏯️ black_small_square ▪️ black_square_button 🔲
black_square_for_stop ⏹️ blond-haired-man 👱‍♂️ blond-haired-woman 👱‍♀️ blond_haired_man 👱‍♂️
blond_haired_person 👱 blond_haired_woman 👱‍♀️ blonde_woman 👱‍♀️ blossom 🌼 blowfish 🐡 blue_book 📘 blue_car 🚙
blue_heart 💙 blue_square 🟦 blueberries 🫐 blush 😊 boar 🐗 boat ⛵ bolivia 🇧🇴 bomb 💣 bone 🦴 book 📖 bookmark 🔖
bookmark_tabs 📑 books 📚 boom 💥 boomerang 🪃 boot 👢 bosnia_herzegovina 🇧🇦 botswana 🇧🇼 bouncing_ball_man ⛹️‍♂️
bouncing_ball_person ⛹️ bouncing_ball_woman ⛹️‍♀️ bouquet 💐 bouvet_island 🇧🇻 bow 🙇 bow_and_arrow 🏹
bowing_man 🙇‍♂️ bowing_woman 🙇‍♀️ bowl_with_spoon 🥣 bowling 🎳 boxing_glove 🥊 boy 👦 brain 🧠 brazil 🇧🇷
bread 🍞 breast-feeding 🤱 breast_feeding 🤱 bricks 🧱 bride_with_veil 👰 bridge_at_night 🌉 briefcase 💼 briefs 🩲
british_indian_ocean_territory 🇮🇴 british_virgin_islands 🇻🇬 broccoli 🥦 broken_chain ⛓️‍💥 broken_heart 💔
broom 🧹 brown_circle 🟤 brown_heart 🤎 brown_mushroom 🍄‍🟫 brown_square 🟫 brunei 🇧🇳 bubble_tea 🧋 bubbles 🫧
bucket 🪣 bug 🐛 building_construction 🏗️ bulb 💡 bulgaria 🇧🇬 bullettrain_front 🚅 bullettrain_side 🚄
burkina_faso 🇧🇫 burrito 🌯 burundi 🇧🇮 bus 🚌 business_suit_levitating 🕴️ busstop 🚏 bust_in_silhouette 👤
busts_in_silhouette 👥 butter 🧈 butterfly 🦋 cactus 🌵 cake 🍰 calendar 📆 call_me_hand 🤙 calling 📲 cambodia 🇰🇭
camel 🐫 camera 📷 camera_flash 📸 camera_with_flash 📸 cameroon 🇨🇲 camping 🏕️ canada 🇨🇦 canary_islands 🇮🇨
cancer ♋ candle 🕯️ candy 🍬 canned_food 🥫 canoe 🛶 cape_verde 🇨🇻 capital_abcd 🔠 capricorn ♑ car 🚗
card_file_box 🗃️ card_index 📇 card_index_dividers 🗂️ caribbean_netherlands 🇧🇶 carousel_horse 🎠
carpentry_saw 🪚 carrot 🥕 cartwheeling 🤸 cat 🐱 cat2 🐈 cayman_islands 🇰🇾 cd 💿 central_african_republic 🇨🇫
ceuta_melilla 🇪🇦 chad 🇹🇩 chains ⛓️ chair 🪑 champagne 🍾 chart 💹 chart_with_downwards_trend 📉
chart_with_upwards_trend 📈 checkered_flag 🏁 cheese 🧀 cheese_wedge 🧀 cherries 🍒 cherry_blossom 🌸 chess_pawn ♟️
chestnut 🌰 chicken 🐔 child 🧒 children_crossing 🚸 chile 🇨🇱 chipmunk 🐿️ chocolate_bar 🍫 chopsticks 🥢
christmas_island 🇨🇽 christmas_tree 🎄 church ⛪ cinema 🎦 circus_tent 🎪 city_sunrise 🌇 city_sunset 🌆
cityscape 🏙️ cl 🆑 clamp 🗜️ clap 👏 clapper 🎬 classical_building 🏛️ climbing 🧗 climbing_man 🧗‍♂️
climbing_woman 🧗‍♀️ clinking_glasses 🥂 clipboard 📋 clipperton_island 🇨🇵 clock1 🕐 clock10 🕙 clock1030 🕥
clock11 🕚 clock1130 🕦 clock12 🕛 clock1230 🕧 clock130 🕜 clock2 🕑 clock230 🕝 clock3 🕒 clock330 🕞 clock4 🕓
clock430 🕟 clock5 🕔 clock530 🕠 clock6 🕕 clock630 🕡 clock7 🕖 clock730 🕢 clock8 🕗 clock830 🕣 clock9 🕘
clock930 🕤 closed_book 📕 closed_lock_with_key 🔐 closed_umbrella 🌂 cloud ☁️ cloud_with_lightning 🌩️
cloud_with_lightning_and_rain ⛈️ cloud_with_rain 🌧️ cloud_with_snow 🌨️ clown_face 🤡 clubs ♣️ cn 🇨🇳 coat 🧥
cockroach 🪳 cocktail 🍸 coconut 🥥 cocos_islands 🇨🇨 coffee ☕ coffin ⚰️ coin 🪙 cold_face 🥶 cold_sweat 😰
collision 💥 colombia 🇨🇴 comet ☄️ comoros 🇰🇲 compass 🧭 compression 🗜️ computer 💻 computer_mouse 🖱️
confetti_ball 🎊 confounded 😖 confused 😕 congo_brazzaville 🇨🇬 congo_kinshasa 🇨🇩 congratulations ㊗️
construction 🚧 construction_worker 👷 construction_worker_man 👷‍♂️ construction_worker_woman 👷‍♀️
control_knobs 🎛️ convenience_store 🏪 cook 🧑‍🍳 cook_islands 🇨🇰 cookie 🍪 cooking 🍳 cool 🆒 cop 👮 copyright ©️
coral 🪸 corn 🌽 costa_rica 🇨🇷 cote_divoire 🇨🇮 couch_and_lamp 🛋️ couple 👫 couple_with_heart 💑
couple_with_heart_man_man 👨‍❤️‍👨 couple_with_heart_woman_man 👩‍❤️‍👨 couple_with_heart_woman_woman 👩‍❤️‍👩
couplekiss 💏 couplekiss_man_man 👨‍❤️‍💋‍👨 couplekiss_man_woman 👩‍❤️‍💋‍👨 couplekiss_woman_woman 👩‍❤️‍💋‍👩
cow 🐮 cow2 🐄 cowboy_hat_face 🤠 crab 🦀 crayon 🖍️ credit_card 💳 crescent_moon 🌙 cricket 🦗
cricket_bat_and_ball 🏏 cricket_game 🏏 croatia 🇭🇷 crocodile 🐊 croissant 🥐 crossed_fingers 🤞 crossed_flags 🎌
crossed_swords ⚔️ crown 👑 crutch 🩼 cry 😢 crying_cat_face 😿 crystal_ball 🔮 cuba 🇨🇺 cucumber 🥒
cup_with_straw 🥤 cupcake 🧁 cupid 💘 curacao 🇨🇼 curling_stone 🥌 curly_haired_man 👨‍🦱 curly_haired_person 🧑‍🦱
curly_haired_woman 👩‍🦱 curly_loop ➰ currency_exchange 💱 curry 🍛 cursing_face 🤬 custard 🍮 customs 🛃
cut_of_meat 🥩 cyclone 🌀 cyprus 🇨🇾 czech_republic 🇨🇿 dagger 🗡️ dagger_knife 🗡️ dancer 💃 dancers 👯
dancing_men 👯‍♂️ dancing_women 👯‍♀️ dango 🍡 dark_sunglasses 🕶️ dart 🎯 dash 💨 date 📅 de 🇩🇪 deaf_man 🧏‍♂️
deaf_person 🧏 deaf_woman 🧏‍♀️ deciduous_tree 🌳 deer 🦌 denmark 🇩🇰 department_store 🏬 derelict_house 🏚️
derelict_house_building 🏚️ desert 🏜️ desert_island 🏝️ desktop_computer 🖥️ detective 🕵️
diamond_shape_with_a_dot_inside 💠 diamonds ♦️ diego_garcia 🇩🇬 disappointed 😞 disappointed_relieved 😥
disguised_face 🥸 diving_mask 🤿 diya_lamp 🪔 dizzy 💫 dizzy_face 😵 djibouti 🇩🇯 dna 🧬 do_not_litter 🚯 dodo 🦤
dog 🐶 dog2 🐕 dollar 💵 dolls 🎎 dolphin 🐬 dominica 🇩🇲 dominican_republic 🇩🇴 donkey 🫏 door 🚪
dotted_line_face 🫥 double_vertical_bar ⏸️ doughnut 🍩 dove 🕊️ dove_of_peace 🕊️ dragon 🐉 dragon_face 🐲 dress 👗
dromedary_camel 🐪 drooling_face 🤤 drop_of_blood 🩸 droplet 💧 drum 🥁 drum_with_drumsticks 🥁 duck 🦆 dumpling 🥟
dvd 📀 e-mail 📧 eagle 🦅 ear 👂 ear_of_rice 🌾 ear_with_hearing_aid 🦻 earth_africa 🌍 earth_americas 🌎
earth_asia 🌏 ecuador 🇪🇨 egg 🥚 eggplant 🍆 egypt 🇪🇬 eight 8️⃣ eight_pointed_black_star ✴️
eight_spoked_asterisk ✳️ eject ⏏️ eject_button ⏏️ el_salvador 🇸🇻 electric_plug 🔌 elephant 🐘 elevator 🛗 elf 🧝
elf_man 🧝‍♂️ elf_woman 🧝‍♀️ email ✉️ empty_nest 🪹 end 🔚 england 🏴󠁧󠁢󠁥󠁮󠁧󠁿 envelope ✉️
envelope_with_arrow 📩 equatorial_guinea 🇬🇶 eritrea 🇪🇷 es 🇪🇸 estonia 🇪🇪 ethiopia 🇪🇹 eu 🇪🇺 euro 💶
european_castle 🏰 european_post_office 🏤 european_union 🇪🇺 evergreen_tree 🌲 exclamation ❗ exploding_head 🤯
expressionless 😑 eye 👁️ eye-in-speech-bubble 👁️‍🗨️ eye_speech_bubble 👁️‍🗨️ eyeglasses 👓 eyes 👀
face_exhaling 😮‍💨 face_holding_back_tears 🥹 face_in_clouds 😶‍🌫️ face_palm 🤦 face_vomiting 🤮
face_with_bags_under_eyes 🫩 face_with_cowboy_hat 🤠 face_with_diagonal_mouth 🫤
face_with_finger_covering_closed_lips 🤫 face_with_hand_over_mouth 🤭 face_with_head_bandage 🤕 face_with_monocle 🧐
face_with_one_eyebrow_raised 🤨 face_with_open_eyes_and_hand_over_mouth 🫢 face_with_open_mouth_vomiting 🤮
face_with_peeking_eye 🫣 face_with_raised_eyebrow 🤨 face_with_rolling_eyes 🙄 face_with_spiral_eyes 😵‍💫
face_with_symbols_on_mouth 🤬 face_with_thermometer 🤒 facepalm 🤦 facepunch 👊 factory 🏭 factory_worker 🧑‍🏭
fairy 🧚 fairy_man 🧚‍♂️ fairy_woman 🧚‍♀️ falafel 🧆 falkland_islands 🇫🇰 fallen_leaf 🍂 family 👪
family_adult_adult_child 🧑‍🧑‍🧒 family_adult_adult_child_child 🧑‍🧑‍🧒‍🧒 family_adult_child 🧑‍🧒
family_adult_child_child 🧑‍🧒‍🧒 family_man_boy 👨‍👦 family_man_boy_boy 👨‍👦‍👦 family_man_girl 👨‍👧
family_man_girl_boy 👨‍👧‍👦 family_man_girl_girl 👨‍👧‍👧 family_man_man_boy 👨‍👨‍👦
family_man_man_boy_boy 👨‍👨‍👦‍👦 family_man_man_girl 👨‍👨‍👧 family_man_man_girl_boy 👨‍👨‍👧‍👦
family_man_man_girl_girl 👨‍👨‍👧‍👧 family_man_woman_boy 👨‍👩‍👦 family_man_woman_boy_boy 👨‍👩‍👦‍👦
family_man_woman_girl 👨‍👩‍👧 family_man_woman_girl_boy 👨‍👩‍👧‍👦 family_man_woman_girl_girl 👨‍👩‍👧‍👧
family_woman_boy 👩‍👦 family_woman_boy_boy 👩‍👦‍👦 family_woman_girl 👩‍👧 family_woman_girl_boy 👩‍👧‍👦
family_woman_girl_girl 👩‍👧‍👧 family_woman_woman_boy 👩‍👩‍👦 family_woman_woman_boy_boy 👩‍👩‍👦‍👦
family_woman_woman_girl 👩‍👩‍👧 family_woman_woman_girl_boy 👩‍👩‍👧‍👦 family_woman_woman_girl_girl 👩‍👩‍👧‍👧
farmer 🧑‍🌾 faroe_islands 🇫🇴 fast_forward ⏩ fax 📠 fearful 😨 feather 🪶 feet 🐾 female-artist 👩‍🎨
female-astronaut 👩‍🚀 female-construction-worker 👷‍♀️ female-cook 👩‍🍳 female-detective 🕵️‍♀️
female-doctor 👩‍⚕️ female-factory-worker 👩‍🏭 female-farmer 👩‍🌾 female-firefighter 👩‍🚒 female-guard 💂‍♀️
female-judge 👩‍⚖️ female-mechanic 👩‍🔧 female-office-worker 👩‍💼 female-pilot 👩‍✈️ female-police-officer 👮‍♀️
female-scientist 👩‍🔬 female-singer 👩‍🎤 female-student 👩‍🎓 female-teacher 👩‍🏫 female-technologist 👩‍💻
female_detective 🕵️‍♀️ female_elf 🧝‍♀️ female_fairy 🧚‍♀️ female_genie 🧞‍♀️ female_mage 🧙‍♀️ female_sign ♀️
female_superhero 🦸‍♀️ female_supervillain 🦹‍♀️ female_vampire 🧛‍♀️ female_zombie 🧟‍♀️ fencer 🤺 ferris_wheel 🎡
ferry ⛴️ field_hockey 🏑 field_hockey_stick_and_ball 🏑 fiji 🇫🇯 file_cabinet 🗄️ file_folder 📁 film_frames 🎞️
film_projector 📽️ film_strip 🎞️ fingerprint 🫆 finland 🇫🇮 fire 🔥 fire_engine 🚒 fire_extinguisher 🧯
firecracker 🧨 firefighter 🧑‍🚒 fireworks 🎆 first_place_medal 🥇 first_quarter_moon 🌓
first_quarter_moon_with_face 🌛 fish 🐟 fish_cake 🍥 fishing_pole_and_fish 🎣 fist ✊ fist_left 🤛 fist_oncoming 👊
fist_raised ✊ fist_right 🤜 five 5️⃣ flag-ac 🇦🇨 flag-ad 🇦🇩 flag-ae 🇦🇪 flag-af 🇦🇫 flag-ag 🇦🇬 flag-ai 🇦🇮
flag-al 🇦🇱 flag-am 🇦🇲 flag-ao 🇦🇴 flag-aq 🇦🇶 flag-ar 🇦🇷 flag-as 🇦🇸 flag-at 🇦🇹 flag-au 🇦🇺 flag-aw 🇦🇼
flag-ax 🇦🇽 flag-az 🇦🇿 flag-ba 🇧🇦 flag-bb 🇧🇧 flag-bd 🇧🇩 flag-be 🇧🇪 flag-bf 🇧🇫 flag-bg 🇧🇬 flag-bh 🇧🇭
flag-bi 🇧🇮 flag-bj 🇧🇯 flag-bl 🇧🇱 flag-bm 🇧🇲 flag-bn 🇧🇳 flag-bo 🇧🇴 flag-bq 🇧🇶 flag-br 🇧🇷 flag-bs 🇧🇸
flag-bt 🇧🇹 flag-bv 🇧🇻 flag-bw 🇧🇼 flag-by 🇧🇾 flag-bz 🇧🇿 flag-ca 🇨🇦 flag-cc 🇨🇨 flag-cd 🇨🇩 flag-cf 🇨🇫
flag-cg 🇨🇬 flag-ch 🇨🇭 flag-ci 🇨🇮 flag-ck 🇨🇰 flag-cl 🇨🇱 flag-cm 🇨🇲 flag-cn 🇨🇳 flag-co 🇨🇴 flag-cp 🇨🇵
flag-cr 🇨🇷 flag-cu 🇨🇺 flag-cv 🇨🇻 flag-cw 🇨🇼 flag-cx 🇨🇽 flag-cy 🇨🇾 flag-cz 🇨🇿 flag-de 🇩🇪 flag-dg 🇩🇬
flag-dj 🇩🇯 flag-dk 🇩🇰 flag-dm 🇩🇲 flag-do 🇩🇴 flag-dz 🇩🇿 flag-ea 🇪🇦 flag-ec 🇪🇨 flag-ee 🇪🇪 flag-eg 🇪🇬
flag-eh 🇪🇭 flag-england 🏴󠁧󠁢󠁥󠁮󠁧󠁿 flag-er 🇪🇷 flag-es 🇪🇸 flag-et 🇪🇹 flag-eu 🇪🇺 flag-fi 🇫🇮
flag-fj 🇫🇯 flag-fk 🇫🇰 flag-fm 🇫🇲 flag-fo 🇫🇴 flag-fr 🇫🇷 flag-ga 🇬🇦 flag-gb 🇬🇧 flag-gd 🇬🇩 flag-ge 🇬🇪
flag-gf 🇬🇫 flag-gg 🇬🇬 flag-gh 🇬🇭 flag-gi 🇬🇮 flag-gl 🇬🇱 flag-gm 🇬🇲 flag-gn 🇬🇳 flag-gp 🇬🇵 flag-gq 🇬🇶
flag-gr 🇬🇷 flag-gs 🇬🇸 flag-gt 🇬🇹 flag-gu 🇬🇺 flag-gw 🇬🇼 flag-gy 🇬🇾 flag-hk 🇭🇰 flag-hm 🇭🇲 flag-hn 🇭🇳
flag-hr 🇭🇷 flag-ht 🇭🇹 flag-hu 🇭🇺 flag-ic 🇮🇨 flag-id 🇮🇩 flag-ie 🇮🇪 flag-il 🇮🇱 flag-im 🇮🇲 flag-in 🇮🇳
flag-io 🇮🇴 flag-iq 🇮🇶 flag-ir 🇮🇷 flag-is 🇮🇸 flag-it 🇮🇹 flag-je 🇯🇪 flag-jm 🇯🇲 flag-jo 🇯🇴 flag-jp 🇯🇵
flag-ke 🇰🇪 flag-kg 🇰🇬 flag-kh 🇰🇭 flag-ki 🇰🇮 flag-km 🇰🇲 flag-kn 🇰🇳 flag-kp 🇰🇵 flag-kr 🇰🇷 flag-kw 🇰🇼
flag-ky 🇰🇾 flag-kz 🇰🇿 flag-la 🇱🇦 flag-lb 🇱🇧 flag-lc 🇱🇨 flag-li 🇱🇮 flag-lk 🇱🇰 flag-lr 🇱🇷 flag-ls 🇱🇸
flag-lt 🇱🇹 flag-lu 🇱🇺 flag-lv 🇱🇻 flag-ly 🇱🇾 flag-ma 🇲🇦 flag-mc 🇲🇨 flag-md 🇲🇩 flag-me 🇲🇪 flag-mf 🇲🇫
flag-mg 🇲🇬 flag-mh 🇲🇭 flag-mk 🇲🇰 flag-ml 🇲🇱 flag-mm 🇲🇲 flag-mn 🇲🇳 flag-mo 🇲🇴 flag-mp 🇲🇵 flag-mq 🇲🇶
flag-mr 🇲🇷 flag-ms 🇲🇸 flag-mt 🇲🇹 flag-mu 🇲🇺 flag-mv 🇲🇻 flag-mw 🇲🇼 flag-mx 🇲🇽 flag-my 🇲🇾 flag-mz 🇲🇿
flag-na 🇳🇦 flag-nc 🇳🇨 flag-ne 🇳🇪 flag-nf 🇳🇫 flag-ng 🇳🇬 flag-ni 🇳🇮 flag-nl 🇳🇱 flag-no 🇳🇴 flag-np 🇳🇵
flag-nr 🇳🇷 flag-nu 🇳🇺 flag-nz 🇳🇿 flag-om 🇴🇲 flag-pa 🇵🇦 flag-pe 🇵🇪 flag-pf 🇵🇫 flag-pg 🇵🇬 flag-ph 🇵🇭
flag-pk 🇵🇰 flag-pl 🇵🇱 flag-pm 🇵🇲 flag-pn 🇵🇳 flag-pr 🇵🇷 flag-ps 🇵🇸 flag-pt 🇵🇹 flag-pw 🇵🇼 flag-py 🇵🇾
flag-qa 🇶🇦 flag-re 🇷🇪 flag-ro 🇷🇴 flag-rs 🇷🇸 flag-ru 🇷🇺 flag-rw 🇷🇼 flag-sa 🇸🇦 flag-sark 🇨🇶
flag-sb 🇸🇧 flag-sc 🇸🇨 flag-scotland 🏴󠁧󠁢󠁳󠁣󠁴󠁿 flag-sd 🇸🇩 flag-se 🇸🇪 flag-sg 🇸🇬 flag-sh 🇸🇭
flag-si 🇸🇮 flag-sj 🇸🇯 flag-sk 🇸🇰 flag-sl 🇸🇱 flag-sm 🇸🇲 flag-sn 🇸🇳 flag-so 🇸🇴 flag-sr 🇸🇷 flag-ss 🇸🇸
flag-st 🇸🇹 flag-sv 🇸🇻 flag-sx 🇸🇽 flag-sy 🇸🇾 flag-sz 🇸🇿 flag-ta 🇹🇦 flag-tc 🇹🇨 flag-td 🇹🇩 flag-tf 🇹🇫
flag-tg 🇹🇬 flag-th 🇹🇭 flag-tj 🇹🇯 flag-tk 🇹🇰 flag-tl 🇹🇱 flag-tm 🇹🇲 flag-tn 🇹🇳 flag-to 🇹🇴 flag-tr 🇹🇷
flag-tt 🇹🇹 flag-tv 🇹🇻 flag-tw 🇹🇼 flag-tz 🇹🇿 flag-ua 🇺🇦 flag-ug 🇺🇬 flag-um 🇺🇲 flag-un 🇺🇳 flag-us 🇺🇸
flag-uy 🇺🇾 flag-uz 🇺🇿 flag-va 🇻🇦 flag-vc 🇻🇨 flag-ve 🇻🇪 flag-vg 🇻🇬 flag-vi 🇻🇮 flag-vn 🇻🇳 flag-vu 🇻🇺
flag-wales 🏴󠁧󠁢󠁷󠁬󠁳󠁿 flag-wf 🇼🇫 flag-ws 🇼🇸 flag-xk 🇽🇰 flag-ye 🇾🇪 flag-yt 🇾🇹 flag-za 🇿🇦 flag-zm 🇿🇲
flag-zw 🇿🇼 flags 🎏 flamingo 🦩 flashlight 🔦 flat_shoe 🥿 flatbread 🫓 fleur_de_lis ⚜️ flight_arrival 🛬
flight_departure 🛫 flipper 🐬 floppy_disk 💾 flower_playing_cards 🎴 flushed 😳 flute 🪈 fly 🪰 flying_disc 🥏
flying_saucer 🛸 fog 🌫️ foggy 🌁 folding_hand_fan 🪭 fondue 🫕 foot 🦶 football 🏈 footprints 👣 fork_and_knife 🍴
fortune_cookie 🥠 fountain ⛲ fountain_pen 🖋️ four 4️⃣ four_leaf_clover 🍀 fox_face 🦊 fr 🇫🇷
frame_with_picture 🖼️ framed_picture 🖼️ free 🆓 french_guiana 🇬🇫 french_polynesia 🇵🇫
french_southern_territories 🇹🇫 fried_egg 🍳 fried_shrimp 🍤 fries 🍟 frog 🐸 frowning 😦 frowning_face ☹️
frowning_man 🙍‍♂️ frowning_person 🙍 frowning_woman 🙍‍♀️ fu 🖕 fuelpump ⛽ full_moon 🌕 full_moon_with_face 🌝
funeral_urn ⚱️ gabon 🇬🇦 gambia 🇬🇲 game_die 🎲 garlic 🧄 gb 🇬🇧 gear ⚙️ gem 💎 gemini ♊ genie 🧞 genie_man 🧞‍♂️
genie_woman 🧞‍♀️ georgia 🇬🇪 ghana 🇬🇭 ghost 👻 gibraltar 🇬🇮 gift 🎁 gift_heart 💝 ginger_root 🫚 giraffe 🦒
giraffe_face 🦒 girl 👧 glass_of_milk 🥛 globe_with_meridians 🌐 gloves 🧤 goal_net 🥅 goat 🐐 goggles 🥽 golf ⛳
golfer 🏌️ golfing 🏌️ golfing_man 🏌️‍♂️ golfing_woman 🏌️‍♀️ goose 🪿 gorilla 🦍 grapes 🍇 greece 🇬🇷
green_apple 🍏 green_book 📗 green_circle 🟢 green_heart 💚 green_salad 🥗 green_square 🟩 greenland 🇬🇱
grenada 🇬🇩 grey_exclamation ❕ grey_heart 🩶 grey_question ❔ grimacing 😬 grin 😁 grinning 😀
grinning_face_with_one_large_and_one_small_eye 🤪 grinning_face_with_star_eyes 🤩 guadeloupe 🇬🇵 guam 🇬🇺 guard 💂
guardsman 💂 guardswoman 💂‍♀️ guatemala 🇬🇹 guernsey 🇬🇬 guide_dog 🦮 guinea 🇬🇳 guinea_bissau 🇬🇼 guitar 🎸
gun 🔫 guyana 🇬🇾 hair_pick 🪮 haircut 💇 haircut_man 💇‍♂️ haircut_woman 💇‍♀️ haiti 🇭🇹 hamburger 🍔 hammer 🔨
hammer_and_pick ⚒️ hammer_and_wrench 🛠️ hamsa 🪬 hamster 🐹 hand ✋ hand_over_mouth 🤭
hand_with_index_and_middle_fingers_crossed 🤞 hand_with_index_finger_and_thumb_crossed 🫰 handbag 👜 handball 🤾
handball_person 🤾 handshake 🤝 hankey 💩 harp 🪉 hash #️⃣ hatched_chick 🐥 hatching_chick 🐣
head_shaking_horizontally 🙂‍↔️ head_shaking_vertically 🙂‍↕️ headphones 🎧 headstone 🪦 health_worker 🧑‍⚕️
hear_no_evil 🙉 heard_mcdonald_islands 🇭🇲 heart ❤️ heart_decoration 💟 heart_eyes 😍 heart_eyes_cat 😻
heart_hands 🫶 heart_on_fire ❤️‍🔥 heartbeat 💓 heartpulse 💗 hearts ♥️ heavy_check_mark ✔️ heavy_division_sign ➗
heavy_dollar_sign 💲 heavy_equals_sign 🟰 heavy_exclamation_mark ❗ heavy_heart_exclamation ❣️
heavy_heart_exclamation_mark_ornament ❣️ heavy_minus_sign ➖ heavy_multiplication_x ✖️ heavy_plus_sign ➕ hedgehog 🦔
helicopter 🚁 helmet_with_white_cross ⛑️ herb 🌿 hibiscus 🌺 high_brightness 🔆 high_heel 👠 hiking_boot 🥾
hindu_temple 🛕 hippopotamus 🦛 hocho 🔪 hole 🕳️ honduras 🇭🇳 honey_pot 🍯 honeybee 🐝 hong_kong 🇭🇰 hook 🪝
horse 🐴 horse_racing 🏇 hospital 🏥 hot_face 🥵 hot_pepper 🌶️ hotdog 🌭 hotel 🏨 hotsprings ♨️ hourglass ⌛
hourglass_flowing_sand ⏳ house 🏠 house_buildings 🏘️ house_with_garden 🏡 houses 🏘️ hugging_face 🤗 hugs 🤗
hungary 🇭🇺 hushed 😯 hut 🛖 hyacinth 🪻 i_love_you_hand_sign 🤟 ice_cream 🍨 ice_cube 🧊 ice_hockey 🏒
ice_hockey_stick_and_puck 🏒 ice_skate ⛸️ icecream 🍦 iceland 🇮🇸 id 🆔 identification_card 🪪
ideograph_advantage 🉐 imp 👿 inbox_tray 📥 incoming_envelope 📨 index_pointing_at_the_viewer 🫵 india 🇮🇳
indonesia 🇮🇩 infinity ♾️ information_desk_person 💁 information_source ℹ️ innocent 😇 interrobang ⁉️ iphone 📱
iran 🇮🇷 iraq 🇮🇶 ireland 🇮🇪 isle_of_man 🇮🇲 israel 🇮🇱 it 🇮🇹 izakaya_lantern 🏮 jack_o_lantern 🎃
jamaica 🇯🇲 japan 🗾 japanese_castle 🏯 japanese_goblin 👺 japanese_ogre 👹 jar 🫙 jeans 👖 jellyfish 🪼
jersey 🇯🇪 jigsaw 🧩 jordan 🇯🇴 joy 😂 joy_cat 😹 joystick 🕹️ jp 🇯🇵 judge 🧑‍⚖️ juggling 🤹 juggling_person 🤹
kaaba 🕋 kangaroo 🦘 kazakhstan 🇰🇿 kenya 🇰🇪 key 🔑 keyboard ⌨️ keycap_star *️⃣ keycap_ten 🔟 khanda 🪯
kick_scooter 🛴 kimono 👘 kiribati 🇰🇮 kiss 💋 kissing 😗 kissing_cat 😽 kissing_closed_eyes 😚 kissing_heart 😘
kissing_smiling_eyes 😙 kite 🪁 kiwi_fruit 🥝 kiwifruit 🥝 kneeling_man 🧎‍♂️ kneeling_person 🧎
kneeling_woman 🧎‍♀️ knife 🔪 knife_fork_plate 🍽️ knot 🪢 koala 🐨 koko 🈁 kosovo 🇽🇰 kr 🇰🇷 kuwait 🇰🇼
kyrgyzstan 🇰🇬 lab_coat 🥼 label 🏷️ lacrosse 🥍 ladder 🪜 lady_beetle 🐞 ladybug 🐞 lantern 🏮 laos 🇱🇦
large_blue_circle 🔵 large_blue_diamond 🔷 large_blue_square 🟦 large_brown_circle 🟤 large_brown_square 🟫
large_green_circle 🟢 large_green_square 🟩 large_orange_circle 🟠 large_orange_diamond 🔶 large_orange_square 🟧
large_purple_circle 🟣 large_purple_square 🟪 large_red_square 🟥 large_yellow_circle 🟡 large_yellow_square 🟨
last_quarter_moon 🌗 last_quarter_moon_with_face 🌜 latin_cross ✝️ latvia 🇱🇻 laughing 😆 leafless_tree 🪾
leafy_green 🥬 leaves 🍃 lebanon 🇱🇧 ledger 📒 left-facing_fist 🤛 left_luggage 🛅 left_right_arrow ↔️
left_speech_bubble 🗨️ leftwards_arrow_with_hook ↩️ leftwards_hand 🫲 leftwards_pushing_hand 🫷 leg 🦵 lemon 🍋
leo ♌ leopard 🐆 lesotho 🇱🇸 level_slider 🎚️ liberia 🇱🇷 libra ♎ libya 🇱🇾 liechtenstein 🇱🇮
light_blue_heart 🩵 light_rail 🚈 lightning 🌩️ lightning_cloud 🌩️ lime 🍋‍🟩 link 🔗 linked_paperclips 🖇️ lion 🦁
lion_face 🦁 lips 👄 lipstick 💄 lithuania 🇱🇹 lizard 🦎 llama 🦙 lobster 🦞 lock 🔒 lock_with_ink_pen 🔏
lollipop 🍭 long_drum 🪘 loop ➿ lotion_bottle 🧴 lotus 🪷 lotus_position 🧘 lotus_position_man 🧘‍♂️
lotus_position_woman 🧘‍♀️ loud_sound 🔊 loudspeaker 📢 love_hotel 🏩 love_letter 💌 love_you_gesture 🤟
low_battery 🪫 low_brightness 🔅 lower_left_ballpoint_pen 🖊️ lower_left_crayon 🖍️ lower_left_fountain_pen 🖋️
lower_left_paintbrush 🖌️ luggage 🧳 lungs 🫁 luxembourg 🇱🇺 lying_face 🤥 m Ⓜ️ macau 🇲🇴 macedonia 🇲🇰
madagascar 🇲🇬 mag 🔍 mag_right 🔎 mage 🧙 mage_man 🧙‍♂️ mage_woman 🧙‍♀️ magic_wand 🪄 magnet 🧲 mahjong 🀄
mailbox 📫 mailbox_closed 📪 mailbox_with_mail 📬 mailbox_with_no_mail 📭 malawi 🇲🇼 malaysia 🇲🇾 maldives 🇲🇻
male-artist 👨‍🎨 male-astronaut 👨‍🚀 male-construction-worker 👷‍♂️ male-cook 👨‍🍳 male-detective 🕵️‍♂️
male-doctor 👨‍⚕️ male-factory-worker 👨‍🏭 male-farmer 👨‍🌾 male-firefighter 👨‍🚒 male-guard 💂‍♂️
male-judge 👨‍⚖️ male-mechanic 👨‍🔧 male-office-worker 👨‍💼 male-pilot 👨‍✈️ male-police-officer 👮‍♂️
male-scientist 👨‍🔬 male-singer 👨‍🎤 male-student 👨‍🎓 male-teacher 👨‍🏫 male-technologist 👨‍💻
male_detective 🕵️‍♂️ male_elf 🧝‍♂️ male_fairy 🧚‍♂️ male_genie 🧞‍♂️ male_mage 🧙‍♂️ male_sign ♂️
male_superhero 🦸‍♂️ male_supervillain 🦹‍♂️ male_vampire 🧛‍♂️ male_zombie 🧟‍♂️ mali 🇲🇱 malta 🇲🇹 mammoth 🦣
man 👨 man-biking 🚴‍♂️ man-bouncing-ball ⛹️‍♂️ man-bowing 🙇‍♂️ man-boy 👨‍👦 man-boy-boy 👨‍👦‍👦
man-cartwheeling 🤸‍♂️ man-facepalming 🤦‍♂️ man-frowning 🙍‍♂️ man-gesturing-no 🙅‍♂️ man-gesturing-ok 🙆‍♂️
man-getting-haircut 💇‍♂️ man-getting-massage 💆‍♂️ man-girl 👨‍👧 man-girl-boy 👨‍👧‍👦 man-girl-girl 👨‍👧‍👧
man-golfing 🏌️‍♂️ man-heart-man 👨‍❤️‍👨 man-juggling 🤹‍♂️ man-kiss-man 👨‍❤️‍💋‍👨 man-lifting-weights 🏋️‍♂️
man-man-boy 👨‍👨‍👦 man-man-boy-boy 👨‍👨‍👦‍👦 man-man-girl 👨‍👨‍👧 man-man-girl-boy 👨‍👨‍👧‍👦
man-man-girl-girl 👨‍👨‍👧‍👧 man-mountain-biking 🚵‍♂️ man-playing-handball 🤾‍♂️ man-playing-water-polo 🤽‍♂️
man-pouting 🙎‍♂️ man-raising-hand 🙋‍♂️ man-rowing-boat 🚣‍♂️ man-running 🏃‍♂️ man-shrugging 🤷‍♂️
man-surfing 🏄‍♂️ man-swimming 🏊‍♂️ man-tipping-hand 💁‍♂️ man-walking 🚶‍♂️ man-wearing-turban 👳‍♂️
man-with-bunny-ears-partying 👯‍♂️ man-woman-boy 👨‍👩‍👦 man-woman-boy-boy 👨‍👩‍👦‍👦 man-woman-girl 👨‍👩‍👧
man-woman-girl-boy 👨‍👩‍👧‍👦 man-woman-girl-girl 👨‍👩‍👧‍👧 man-wrestling 🤼‍♂️ man_and_woman_holding_hands 👫
man_artist 👨‍🎨 man_astronaut 👨‍🚀 man_beard 🧔‍♂️ man_cartwheeling 🤸‍♂️ man_climbing 🧗‍♂️ man_cook 👨‍🍳
man_dancing 🕺 man_facepalming 🤦‍♂️ man_factory_worker 👨‍🏭 man_farmer 👨‍🌾 man_feeding_baby 👨‍🍼
man_firefighter 👨‍🚒 man_health_worker 👨‍⚕️ man_in_business_suit_levitating 🕴️ man_in_lotus_position 🧘‍♂️
man_in_manual_wheelchair 👨‍🦽 man_in_manual_wheelchair_facing_right 👨‍🦽‍➡️ man_in_motorized_wheelchair 👨‍🦼
man_in_motorized_wheelchair_facing_right 👨‍🦼‍➡️ man_in_steamy_room 🧖‍♂️ man_in_tuxedo 🤵‍♂️ man_judge 👨‍⚖️
man_juggling 🤹‍♂️ man_kneeling 🧎‍♂️ man_kneeling_facing_right 🧎‍♂️‍➡️ man_mechanic 👨‍🔧 man_office_worker 👨‍💼
man_pilot 👨‍✈️ man_playing_handball 🤾‍♂️ man_playing_water_polo 🤽‍♂️ man_running_facing_right 🏃‍♂️‍➡️
man_scientist 👨‍🔬 man_shrugging 🤷‍♂️ man_singer 👨‍🎤 man_standing 🧍‍♂️ man_student 👨‍🎓 man_teacher 👨‍🏫
man_technologist 👨‍💻 man_walking_facing_right 🚶‍♂️‍➡️ man_with_beard 🧔‍♂️ man_with_gua_pi_mao 👲
man_with_probing_cane 👨‍🦯 man_with_turban 👳 man_with_veil 👰‍♂️ man_with_white_cane_facing_right 👨‍🦯‍➡️
mandarin 🍊 mango 🥭 mans_shoe 👞 mantelpiece_clock 🕰️ manual_wheelchair 🦽 maple_leaf 🍁 maracas 🪇
marshall_islands 🇲🇭 martial_arts_uniform 🥋 martinique 🇲🇶 mask 😷 massage 💆 massage_man 💆‍♂️
massage_woman 💆‍♀️ mate 🧉 mate_drink 🧉 mauritania 🇲🇷 mauritius 🇲🇺 mayotte 🇾🇹 meat_on_bone 🍖 mechanic 🧑‍🔧
mechanical_arm 🦾 mechanical_leg 🦿 medal 🎖️ medal_military 🎖️ medal_sports 🏅 medical_symbol ⚕️ mega 📣 melon 🍈
melting_face 🫠 memo 📝 men-with-bunny-ears-partying 👯‍♂️ men_holding_hands 👬 men_wrestling 🤼‍♂️
mending_heart ❤️‍🩹 menorah 🕎 menorah_with_nine_branches 🕎 mens 🚹 mermaid 🧜‍♀️ merman 🧜‍♂️ merperson 🧜
metal 🤘 metro 🚇 mexico 🇲🇽 microbe 🦠 micronesia 🇫🇲 microphone 🎤 microscope 🔬 middle_finger 🖕
military_helmet 🪖 milk_glass 🥛 milky_way 🌌 minibus 🚐 minidisc 💽 mirror 🪞 mirror_ball 🪩 mobile_phone_off 📴
moldova 🇲🇩 monaco 🇲🇨 money_mouth_face 🤑 money_with_wings 💸 moneybag 💰 mongolia 🇲🇳 monkey 🐒 monkey_face 🐵
monocle_face 🧐 monorail 🚝 montenegro 🇲🇪 montserrat 🇲🇸 moon 🌔 moon_cake 🥮 moose 🫎 morocco 🇲🇦
mortar_board 🎓 mosque 🕌 mosquito 🦟 mostly_sunny 🌤️ mother_christmas 🤶 motor_boat 🛥️ motor_scooter 🛵
motorcycle 🏍️ motorized_wheelchair 🦼 motorway 🛣️ mount_fuji 🗻 mountain ⛰️ mountain_bicyclist 🚵
mountain_biking_man 🚵‍♂️ mountain_biking_woman 🚵‍♀️ mountain_cableway 🚠 mountain_railway 🚞 mountain_snow 🏔️
mouse 🐭 mouse2 🐁 mouse_trap 🪤 movie_camera 🎥 moyai 🗿 mozambique 🇲🇿 mrs_claus 🤶 muscle 💪 mushroom 🍄
musical_keyboard 🎹 musical_note 🎵 musical_score 🎼 mute 🔇 mx_claus 🧑‍🎄 myanmar 🇲🇲 nail_care 💅 name_badge 📛
namibia 🇳🇦 national_park 🏞️ nauru 🇳🇷 nauseated_face 🤢 nazar_amulet 🧿 necktie 👔 negative_squared_cross_mark ❎
nepal 🇳🇵 nerd_face 🤓 nest_with_eggs 🪺 nesting_dolls 🪆 netherlands 🇳🇱 neutral_face 😐 new 🆕
new_caledonia 🇳🇨 new_moon 🌑 new_moon_with_face 🌚 new_zealand 🇳🇿 newspaper 📰 newspaper_roll 🗞️
next_track_button ⏭️ ng 🆖 ng_man 🙅‍♂️ ng_woman 🙅‍♀️ nicaragua 🇳🇮 niger 🇳🇪 nigeria 🇳🇬 night_with_stars 🌃
nine 9️⃣ ninja 🥷 niue 🇳🇺 no_bell 🔕 no_bicycles 🚳 no_entry ⛔ no_entry_sign 🚫 no_good 🙅 no_good_man 🙅‍♂️
no_good_woman 🙅‍♀️ no_mobile_phones 📵 no_mouth 😶 no_pedestrians 🚷 no_smoking 🚭 non-potable_water 🚱
norfolk_island 🇳🇫 north_korea 🇰🇵 northern_mariana_islands 🇲🇵 norway 🇳🇴 nose 👃 notebook 📓
notebook_with_decorative_cover 📔 notes 🎶 nut_and_bolt 🔩 o ⭕ o2 🅾️ ocean 🌊 octagonal_sign 🛑 octopus 🐙 oden 🍢
office 🏢 office_worker 🧑‍💼 oil_drum 🛢️ ok 🆗 ok_hand 👌 ok_man 🙆‍♂️ ok_person 🙆 ok_woman 🙆 old_key 🗝️
older_adult 🧓 older_man 👴 older_woman 👵 olive 🫒 om 🕉️ om_symbol 🕉️ oman 🇴🇲 on 🔛 oncoming_automobile 🚘
oncoming_bus 🚍 oncoming_police_car 🚔 oncoming_taxi 🚖 one 1️⃣ one-piece_swimsuit 🩱 one_piece_swimsuit 🩱 onion 🧅
open_book 📖 open_file_folder 📂 open_hands 👐 open_mouth 😮 open_umbrella ☂️ ophiuchus ⛎ orange 🍊 orange_book 📙
orange_circle 🟠 orange_heart 🧡 orange_square 🟧 orangutan 🦧 orthodox_cross ☦️ otter 🦦 outbox_tray 📤 owl 🦉
ox 🐂 oyster 🦪 package 📦 page_facing_up 📄 page_with_curl 📃 pager 📟 paintbrush 🖌️ pakistan 🇵🇰 palau 🇵🇼
palestinian_territories 🇵🇸 palm_down_hand 🫳 palm_tree 🌴 palm_up_hand 🫴 palms_up_together 🤲 panama 🇵🇦
pancakes 🥞 panda_face 🐼 paperclip 📎 paperclips 🖇️ papua_new_guinea 🇵🇬 parachute 🪂 paraguay 🇵🇾
parasol_on_ground ⛱️ parking 🅿️ parrot 🦜 part_alternation_mark 〽️ partly_sunny ⛅ partly_sunny_rain 🌦️
partying_face 🥳 passenger_ship 🛳️ passport_control 🛂 pause_button ⏸️ paw_prints 🐾 pea_pod 🫛 peace_symbol ☮️
peach 🍑 peacock 🦚 peanuts 🥜 pear 🍐 pen 🖊️ pencil 📝 pencil2 ✏️ penguin 🐧 pensive 😔
people_holding_hands 🧑‍🤝‍🧑 people_hugging 🫂 performing_arts 🎭 persevere 😣 person_bald 🧑‍🦲 person_climbing 🧗
person_curly_hair 🧑‍🦱 person_doing_cartwheel 🤸 person_feeding_baby 🧑‍🍼 person_fencing 🤺 person_frowning 🙍
person_in_lotus_position 🧘 person_in_manual_wheelchair 🧑‍🦽 person_in_manual_wheelchair_facing_right 🧑‍🦽‍➡️
person_in_motorized_wheelchair 🧑‍🦼 person_in_motorized_wheelchair_facing_right 🧑‍🦼‍➡️ person_in_steamy_room 🧖
person_in_tuxedo 🤵 person_kneeling_facing_right 🧎‍➡️ person_red_hair 🧑‍🦰 person_running_facing_right 🏃‍➡️
person_walking_facing_right 🚶‍➡️ person_white_hair 🧑‍🦳 person_with_ball ⛹️ person_with_blond_hair 👱
person_with_crown 🫅 person_with_headscarf 🧕 person_with_pouting_face 🙎 person_with_probing_cane 🧑‍🦯
person_with_turban 👳 person_with_veil 👰 person_with_white_cane_facing_right 🧑‍🦯‍➡️ peru 🇵🇪 petri_dish 🧫
philippines 🇵🇭 phoenix 🐦‍🔥 phone ☎️ pick ⛏️ pickup_truck 🛻 pie 🥧 pig 🐷 pig2 🐖 pig_nose 🐽 pill 💊
pilot 🧑‍✈️ pinata 🪅 pinched_fingers 🤌 pinching_hand 🤏 pineapple 🍍 ping_pong 🏓 pink_heart 🩷 pirate_flag 🏴‍☠️
pisces ♓ pitcairn_islands 🇵🇳 pizza 🍕 placard 🪧 place_of_worship 🛐 plate_with_cutlery 🍽️
play_or_pause_button ⏯️ playground_slide 🛝 pleading_face 🥺 plunger 🪠 point_down 👇 point_left 👈 point_right 👉
point_up ☝️ point_up_2 👆 poland 🇵🇱 polar_bear 🐻‍❄️ police_car 🚓 police_officer 👮 policeman 👮‍♂️
policewoman 👮‍♀️ poodle 🐩 poop 💩 popcorn 🍿 portugal 🇵🇹 post_office 🏣 postal_horn 📯 postbox 📮
potable_water 🚰 potato 🥔 potted_plant 🪴 pouch 👝 poultry_leg 🍗 pound 💷 pouring_liquid 🫗 pout 😡 pouting_cat 😾
pouting_face 🙎 pouting_man 🙎‍♂️ pouting_woman 🙎‍♀️ pray 🙏 prayer_beads 📿 pregnant_man 🫃 pregnant_person 🫄
pregnant_woman 🤰 pretzel 🥨 previous_track_button ⏮️ prince 🤴 princess 👸 printer 🖨️ probing_cane 🦯
puerto_rico 🇵🇷 punch 👊 purple_circle 🟣 purple_heart 💜 purple_square 🟪 purse 👛 pushpin 📌
put_litter_in_its_place 🚮 qatar 🇶🇦 question ❓ rabbit 🐰 rabbit2 🐇 raccoon 🦝 racehorse 🐎 racing_car 🏎️
racing_motorcycle 🏍️ radio 📻 radio_button 🔘 radioactive ☢️ radioactive_sign ☢️ rage 😡 railway_car 🚃
railway_track 🛤️ rain_cloud 🌧️ rainbow 🌈 rainbow-flag 🏳️‍🌈 rainbow_flag 🏳️‍🌈 raised_back_of_hand 🤚
raised_eyebrow 🤨 raised_hand ✋ raised_hand_with_fingers_splayed 🖐️ raised_hands 🙌 raising_hand 🙋
raising_hand_man 🙋‍♂️ raising_hand_woman 🙋‍♀️ ram 🐏 ramen 🍜 rat 🐀 razor 🪒 receipt 🧾 record_button ⏺️
recycle ♻️ red_car 🚗 red_circle 🔴 red_envelope 🧧 red_haired_man 👨‍🦰 red_haired_person 🧑‍🦰
red_haired_woman 👩‍🦰 red_square 🟥 registered ®️ relaxed ☺️ relieved 😌 reminder_ribbon 🎗️ repeat 🔁
repeat_one 🔂 rescue_worker_helmet ⛑️ restroom 🚻 reunion 🇷🇪 reversed_hand_with_middle_finger_extended 🖕
revolving_hearts 💞 rewind ⏪ rhinoceros 🦏 ribbon 🎀 rice 🍚 rice_ball 🍙 rice_cracker 🍘 rice_scene 🎑
right-facing_fist 🤜 right_anger_bubble 🗯️ rightwards_hand 🫱 rightwards_pushing_hand 🫸 ring 💍 ring_buoy 🛟
ringed_planet 🪐 robot 🤖 robot_face 🤖 rock 🪨 rocket 🚀 rofl 🤣 roll_eyes 🙄 roll_of_paper 🧻
rolled_up_newspaper 🗞️ roller_coaster 🎢 roller_skate 🛼 rolling_on_the_floor_laughing 🤣 romania 🇷🇴 rooster 🐓
root_vegetable 🫜 rose 🌹 rosette 🏵️ rotating_light 🚨 round_pushpin 📍 rowboat 🚣 rowing_man 🚣‍♂️
rowing_woman 🚣‍♀️ ru 🇷🇺 rugby_football 🏉 runner 🏃 running 🏃 running_man 🏃‍♂️ running_shirt_with_sash 🎽
running_woman 🏃‍♀️ rwanda 🇷🇼 sa 🈂️ safety_pin 🧷 safety_vest 🦺 sagittarius ♐ sailboat ⛵ sake 🍶 salt 🧂
saluting_face 🫡 samoa 🇼🇸 san_marino 🇸🇲 sandal 👡 sandwich 🥪 santa 🎅 sao_tome_principe 🇸🇹 sari 🥻
sassy_man 💁‍♂️ sassy_woman 💁‍♀️ satellite 🛰️ satellite_antenna 📡 satisfied 😆 saudi_arabia 🇸🇦 sauna_man 🧖‍♂️
sauna_person 🧖 sauna_woman 🧖‍♀️ sauropod 🦕 saxophone 🎷 scales ⚖️ scarf 🧣 school 🏫 school_satchel 🎒
scientist 🧑‍🔬 scissors ✂️ scooter 🛴 scorpion 🦂 scorpius ♏ scotland 🏴󠁧󠁢󠁳󠁣󠁴󠁿 scream 😱 scream_cat 🙀
screwdriver 🪛 scroll 📜 seal 🦭 seat 💺 second_place_medal 🥈 secret ㊙️ see_no_evil 🙈 seedling 🌱 selfie 🤳
senegal 🇸🇳 serbia 🇷🇸 serious_face_with_symbols_covering_mouth 🤬 service_dog 🐕‍🦺 seven 7️⃣ sewing_needle 🪡
seychelles 🇸🇨 shaking_face 🫨 shallow_pan_of_food 🥘 shamrock ☘️ shark 🦈 shaved_ice 🍧 sheep 🐑 shell 🐚
shield 🛡️ shinto_shrine ⛩️ ship 🚢 shirt 👕 shit 💩 shocked_face_with_exploding_head 🤯 shoe 👞 shopping 🛍️
shopping_bags 🛍️ shopping_cart 🛒 shopping_trolley 🛒 shorts 🩳 shovel 🪏 shower 🚿 shrimp 🦐 shrug 🤷
shushing_face 🤫 sierra_leone 🇸🇱 sign_of_the_horns 🤘 signal_strength 📶 simple_smile 🙂 singapore 🇸🇬
singer 🧑‍🎤 sint_maarten 🇸🇽 six 6️⃣ six_pointed_star 🔯 skateboard 🛹 ski 🎿 skier ⛷️ skin-tone-2 🏻
skin-tone-3 🏼 skin-tone-4 🏽 skin-tone-5 🏾 skin-tone-6 🏿 skull 💀 skull_and_crossbones ☠️ skunk 🦨 sled 🛷
sleeping 😴 sleeping_accommodation 🛌 sleeping_bed 🛌 sleepy 😪 sleuth_or_spy 🕵️ slightly_frowning_face 🙁
slightly_smiling_face 🙂 slot_machine 🎰 sloth 🦥 slovakia 🇸🇰 slovenia 🇸🇮 small_airplane 🛩️
small_blue_diamond 🔹 small_orange_diamond 🔸 small_red_triangle 🔺 small_red_triangle_down 🔻 smile 😄 smile_cat 😸
smiley 😃 smiley_cat 😺 smiling_face_with_3_hearts 🥰 smiling_face_with_smiling_eyes_and_hand_covering_mouth 🤭
smiling_face_with_tear 🥲 smiling_face_with_three_hearts 🥰 smiling_imp 😈 smirk 😏 smirk_cat 😼 smoking 🚬 snail 🐌
snake 🐍 sneezing_face 🤧 snow_capped_mountain 🏔️ snow_cloud 🌨️ snowboarder 🏂 snowflake ❄️ snowman ☃️
snowman_with_snow ☃️ snowman_without_snow ⛄ soap 🧼 sob 😭 soccer ⚽ socks 🧦 softball 🥎 solomon_islands 🇸🇧
somalia 🇸🇴 soon 🔜 sos 🆘 sound 🔉 south_africa 🇿🇦 south_georgia_south_sandwich_islands 🇬🇸 south_sudan 🇸🇸
space_invader 👾 spades ♠️ spaghetti 🍝 sparkle ❇️ sparkler 🎇 sparkles ✨ sparkling_heart 💖 speak_no_evil 🙊
speaker 🔈 speaking_head 🗣️ speaking_head_in_silhouette 🗣️ speech_balloon 💬 speedboat 🚤 spider 🕷️
spider_web 🕸️ spiral_calendar 🗓️ spiral_calendar_pad 🗓️ spiral_note_pad 🗒️ spiral_notepad 🗒️ splatter 🫟
spock-hand 🖖 sponge 🧽 spoon 🥄 sports_medal 🏅 squid 🦑 sri_lanka 🇱🇰 st_barthelemy 🇧🇱 st_helena 🇸🇭
st_kitts_nevis 🇰🇳 st_lucia 🇱🇨 st_martin 🇲🇫 st_pierre_miquelon 🇵🇲 st_vincent_grenadines 🇻🇨 stadium 🏟️
staff_of_aesculapius ⚕️ standing_man 🧍‍♂️ standing_person 🧍 standing_woman 🧍‍♀️ star ⭐ star-struck 🤩 star2 🌟
star_and_crescent ☪️ star_of_david ✡️ star_struck 🤩 stars 🌠 station 🚉 statue_of_liberty 🗽 steam_locomotive 🚂
stethoscope 🩺 stew 🍲 stop_button ⏹️ stop_sign 🛑 stopwatch ⏱️ straight_ruler 📏 strawberry 🍓 stuck_out_tongue 😛
stuck_out_tongue_closed_eyes 😝 stuck_out_tongue_winking_eye 😜 student 🧑‍🎓 studio_microphone 🎙️
stuffed_flatbread 🥙 sudan 🇸🇩 sun_behind_cloud 🌥️ sun_behind_large_cloud 🌥️ sun_behind_rain_cloud 🌦️
sun_behind_small_cloud 🌤️ sun_small_cloud 🌤️ sun_with_face 🌞 sunflower 🌻 sunglasses 😎 sunny ☀️ sunrise 🌅
sunrise_over_mountains 🌄 superhero 🦸 superhero_man 🦸‍♂️ superhero_woman 🦸‍♀️ supervillain 🦹
supervillain_man 🦹‍♂️ supervillain_woman 🦹‍♀️ surfer 🏄 surfing_man 🏄‍♂️ surfing_woman 🏄‍♀️ suriname 🇸🇷
sushi 🍣 suspension_railway 🚟 svalbard_jan_mayen 🇸🇯 swan 🦢 swaziland 🇸🇿 sweat 😓 sweat_drops 💦 sweat_smile 😅
sweden 🇸🇪 sweet_potato 🍠 swim_brief 🩲 swimmer 🏊 swimming_man 🏊‍♂️ swimming_woman 🏊‍♀️ switzerland 🇨🇭
symbols 🔣 synagogue 🕍 syria 🇸🇾 syringe 💉 t-rex 🦖 table_tennis_paddle_and_ball 🏓 taco 🌮 tada 🎉 taiwan 🇹🇼
tajikistan 🇹🇯 takeout_box 🥡 tamale 🫔 tanabata_tree 🎋 tangerine 🍊 tanzania 🇹🇿 taurus ♉ taxi 🚕 tea 🍵
teacher 🧑‍🏫 teapot 🫖 technologist 🧑‍💻 teddy_bear 🧸 telephone ☎️ telephone_receiver 📞 telescope 🔭 tennis 🎾
tent ⛺ test_tube 🧪 thailand 🇹🇭 the_horns 🤘 thermometer 🌡️ thinking 🤔 thinking_face 🤔 third_place_medal 🥉
thong_sandal 🩴 thought_balloon 💭 thread 🧵 three 3️⃣ three_button_mouse 🖱️ thumbsdown 👎 thumbsup 👍
thunder_cloud_and_rain ⛈️ ticket 🎫 tickets 🎟️ tiger 🐯 tiger2 🐅 timer_clock ⏲️ timor_leste 🇹🇱
tipping_hand_man 💁‍♂️ tipping_hand_person 💁 tipping_hand_woman 💁‍♀️ tired_face 😫 tm ™️ togo 🇹🇬 toilet 🚽
tokelau 🇹🇰 tokyo_tower 🗼 tomato 🍅 tonga 🇹🇴 tongue 👅 toolbox 🧰 tooth 🦷 toothbrush 🪥 top 🔝 tophat 🎩
tornado 🌪️ tornado_cloud 🌪️ tr 🇹🇷 trackball 🖲️ tractor 🚜 traffic_light 🚥 train 🚋 train2 🚆 tram 🚊
transgender_flag 🏳️‍⚧️ transgender_symbol ⚧️ triangular_flag_on_post 🚩 triangular_ruler 📐 trident 🔱
trinidad_tobago 🇹🇹 tristan_da_cunha 🇹🇦 triumph 😤 troll 🧌 trolleybus 🚎 trophy 🏆 tropical_drink 🍹
tropical_fish 🐠 truck 🚚 trumpet 🎺 tshirt 👕 tulip 🌷 tumbler_glass 🥃 tunisia 🇹🇳 turkey 🦃 turkmenistan 🇹🇲
turks_caicos_islands 🇹🇨 turtle 🐢 tuvalu 🇹🇻 tv 📺 twisted_rightwards_arrows 🔀 two 2️⃣ two_hearts 💕
two_men_holding_hands 👬 two_women_holding_hands 👭 u5272 🈹 u5408 🈴 u55b6 🈺 u6307 🈯 u6708 🈷️ u6709 🈶 u6e80 🈵
u7121 🈚 u7533 🈸 u7981 🈲 u7a7a 🈳 uganda 🇺🇬 uk 🇬🇧 ukraine 🇺🇦 umbrella ☂️ umbrella_on_ground ⛱️
umbrella_with_rain_drops ☔ unamused 😒 underage 🔞 unicorn 🦄 unicorn_face 🦄 united_arab_emirates 🇦🇪
united_nations 🇺🇳 unlock 🔓 up 🆙 upside_down_face 🙃 uruguay 🇺🇾 us 🇺🇸 us_outlying_islands 🇺🇲
us_virgin_islands 🇻🇮 uzbekistan 🇺🇿 v ✌️ vampire 🧛 vampire_man 🧛‍♂️ vampire_woman 🧛‍♀️ vanuatu 🇻🇺
vatican_city 🇻🇦 venezuela 🇻🇪 vertical_traffic_light 🚦 vhs 📼 vibration_mode 📳 video_camera 📹 video_game 🎮
vietnam 🇻🇳 violin 🎻 virgo ♍ volcano 🌋 volleyball 🏐 vomiting_face 🤮 vs 🆚 vulcan_salute 🖖 waffle 🧇
wales 🏴󠁧󠁢󠁷󠁬󠁳󠁿 walking 🚶 walking_man 🚶‍♂️ walking_woman 🚶‍♀️ wallis_futuna 🇼🇫 waning_crescent_moon 🌘
waning_gibbous_moon 🌖 warning ⚠️ wastebasket 🗑️ watch ⌚ water_buffalo 🐃 water_polo 🤽 watermelon 🍉 wave 👋
waving_black_flag 🏴 waving_white_flag 🏳️ wavy_dash 〰️ waxing_crescent_moon 🌒 waxing_gibbous_moon 🌔 wc 🚾
weary 😩 wedding 💒 weight_lifter 🏋️ weight_lifting 🏋️ weight_lifting_man 🏋️‍♂️ weight_lifting_woman 🏋️‍♀️
western_sahara 🇪🇭 whale 🐳 whale2 🐋 wheel 🛞 wheel_of_dharma ☸️ wheelchair ♿ white_check_mark ✅ white_circle ⚪
white_flag 🏳️ white_flower 💮 white_frowning_face ☹️ white_haired_man 👨‍🦳 white_haired_person 🧑‍🦳
white_haired_woman 👩‍🦳 white_heart 🤍 white_large_square ⬜ white_medium_small_square ◽ white_medium_square ◻️
white_small_square ▫️ white_square_button 🔳 wilted_flower 🥀 wind_blowing_face 🌬️ wind_chime 🎐 wind_face 🌬️
window 🪟 wine_glass 🍷 wing 🪽 wink 😉 wireless 🛜 wolf 🐺 woman 👩 woman-biking 🚴‍♀️ woman-bouncing-ball ⛹️‍♀️
woman-bowing 🙇‍♀️ woman-boy 👩‍👦 woman-boy-boy 👩‍👦‍👦 woman-cartwheeling 🤸‍♀️ woman-facepalming 🤦‍♀️
woman-frowning 🙍‍♀️ woman-gesturing-no 🙅‍♀️ woman-gesturing-ok 🙆‍♀️ woman-getting-haircut 💇‍♀️
woman-getting-massage 💆‍♀️ woman-girl 👩‍👧 woman-girl-boy 👩‍👧‍👦 woman-girl-girl 👩‍👧‍👧 woman-golfing 🏌️‍♀️
woman-heart-man 👩‍❤️‍👨 woman-heart-woman 👩‍❤️‍👩 woman-juggling 🤹‍♀️ woman-kiss-man 👩‍❤️‍💋‍👨
woman-kiss-woman 👩‍❤️‍💋‍👩 woman-lifting-weights 🏋️‍♀️ woman-mountain-biking 🚵‍♀️ woman-playing-handball 🤾‍♀️
woman-playing-water-polo 🤽‍♀️ woman-pouting 🙎‍♀️ woman-raising-hand 🙋‍♀️ woman-rowing-boat 🚣‍♀️
woman-running 🏃‍♀️ woman-shrugging 🤷‍♀️ woman-surfing 🏄‍♀️ woman-swimming 🏊‍♀️ woman-tipping-hand 💁‍♀️
woman-walking 🚶‍♀️ woman-wearing-turban 👳‍♀️ woman-with-bunny-ears-partying 👯‍♀️ woman-woman-boy 👩‍👩‍👦
woman-woman-boy-boy 👩‍👩‍👦‍👦 woman-woman-girl 👩‍👩‍👧 woman-woman-girl-boy 👩‍👩‍👧‍👦
woman-woman-girl-girl 👩‍👩‍👧‍👧 woman-wrestling 🤼‍♀️ woman_and_man_holding_hands 👫 woman_artist 👩‍🎨
woman_astronaut 👩‍🚀 woman_beard 🧔‍♀️ woman_cartwheeling 🤸‍♀️ woman_climbing 🧗‍♀️ woman_cook 👩‍🍳
woman_dancing 💃 woman_facepalming 🤦‍♀️ woman_factory_worker 👩‍🏭 woman_farmer 👩‍🌾 woman_feeding_baby 👩‍🍼
woman_firefighter 👩‍🚒 woman_health_worker 👩‍⚕️ woman_in_lotus_position 🧘‍♀️ woman_in_manual_wheelchair 👩‍🦽
woman_in_manual_wheelchair_facing_right 👩‍🦽‍➡️ woman_in_motorized_wheelchair 👩‍🦼
woman_in_motorized_wheelchair_facing_right 👩‍🦼‍➡️ woman_in_steamy_room 🧖‍♀️ woman_in_tuxedo 🤵‍♀️
woman_judge 👩‍⚖️ woman_juggling 🤹‍♀️ woman_kneeling 🧎‍♀️ woman_kneeling_facing_right 🧎‍♀️‍➡️
woman_mechanic 👩‍🔧 woman_office_worker 👩‍💼 woman_pilot 👩‍✈️ woman_playing_handball 🤾‍♀️
woman_playing_water_polo 🤽‍♀️ woman_running_facing_right 🏃‍♀️‍➡️ woman_scientist 👩‍🔬 woman_shrugging 🤷‍♀️
woman_singer 👩‍🎤 woman_standing 🧍‍♀️ woman_student 👩‍🎓 woman_teacher 👩‍🏫 woman_technologist 👩‍💻
woman_walking_facing_right 🚶‍♀️‍➡️ woman_with_beard 🧔‍♀️ woman_with_headscarf 🧕 woman_with_probing_cane 👩‍🦯
woman_with_turban 👳‍♀️ woman_with_veil 👰‍♀️ woman_with_white_cane_facing_right 👩‍🦯‍➡️ womans_clothes 👚
womans_flat_shoe 🥿 womans_hat 👒 women-with-bunny-ears-partying 👯‍♀️ women_holding_hands 👭 women_wrestling 🤼‍♀️
womens 🚺 wood 🪵 woozy_face 🥴 world_map 🗺️ worm 🪱 worried 😟 wrench 🔧 wrestlers 🤼 wrestling 🤼 writing_hand ✍️
x ❌ x-ray 🩻 x_ray 🩻 yarn 🧶 yawning_face 🥱 yellow_circle 🟡 yellow_heart 💛 yellow_square 🟨 yemen 🇾🇪 yen 💴
yin_yang ☯️ yo-yo 🪀 yo_yo 🪀 yum 😋 zambia 🇿🇲 zany_face 🤪 zap ⚡ zebra 🦓 zebra_face 🦓 zero 0️⃣ zimbabwe 🇿🇼
zipper_mouth_face 🤐 zombie 🧟 zombie_man 🧟‍♂️ zombie_woman 🧟‍♀️ zzz 💤
`;
